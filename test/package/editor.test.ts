// What an editor shows for a configuration in a project that has installed the package. TypeScript's own language
// server answers, over the Language Server Protocol.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import * as z from "zod";
import { configSchema } from "../../config/schema.ts";
import { run } from "../sites/program.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { makeScratch, Project } from "./project.node.ts";

const COMPILER = `${ROOT}node_modules/typescript/bin/tsc`;
const scratch = makeScratch();
const project = new Project(join(scratch, "my site"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** A setting's path, and the text of a configuration up to the setting's name, and after its value. */
interface Setting {
  readonly path: string;
  readonly before: string;
  readonly after: string;
}

function settingsIn(schema: z.core.JSONSchema._JSONSchema | undefined, { path, before, after }: Setting): Setting[] {
  if (typeof schema !== "object") return [];
  const value = path === "" ? before : `${before}: `;
  const member = (name: string, step: string): Setting => ({
    path: `${path}.${step}`,
    before: `${value}{ ${name}`,
    after: ` }${after}`,
  });
  const items = [schema.items ?? []].flat().flatMap((item) => settingsIn(item, { path, before, after }));
  return [
    ...Object.entries(schema.properties ?? {}).flatMap(([name, inner]) => [
      member(name, name),
      ...settingsIn(inner, member(name, name)),
    ]),
    // "weur" is a valid key of every record.
    ...settingsIn(schema.additionalProperties, member("weur", "*")),
    ...(schema.anyOf ?? []).flatMap((option) => settingsIn(option, { path, before, after })),
    ...items.map((item) => ({
      path: item.path,
      before: `${value}[${item.before.slice(value.length)}`,
      after: `${item.after.slice(0, -after.length)}]${after}`,
    })),
  ];
}

const SETTINGS = settingsIn(z.toJSONSchema(configSchema, { io: "input" }), {
  path: "",
  before: "defineConfig(",
  after: ");",
});

interface Message {
  readonly id?: number | string;
  readonly method?: string;
  readonly result?: { readonly contents?: { readonly value: string } } | null;
}

/** Starts a language server in the project. */
function startLanguageServer() {
  const server = spawn(process.execPath, [COMPILER, "--lsp", "--stdio"], { stdio: ["pipe", "pipe", "ignore"] });
  const ended = once(server, "close");
  const waiting: ((result: Message["result"]) => void)[] = [];
  const send = (message: object): void => {
    const body = JSON.stringify({ jsonrpc: "2.0", ...message });
    server.stdin.write(`Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);
  };
  let unread = Buffer.alloc(0);
  server.stdout.on("data", (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk]);
    for (;;) {
      const [head, length] = /^Content-Length: (\d+)\r\n\r\n/.exec(unread.toString("latin1", 0, 64)) ?? [];
      if (head === undefined || unread.length < head.length + Number(length)) return;
      const end = head.length + Number(length);
      const { id, method, result }: Message = JSON.parse(unread.toString("utf8", head.length, end));
      unread = unread.subarray(end);
      if (method === undefined) waiting[Number(id) - 1]?.(result);
      else if (id !== undefined) send({ id, result: null });
    }
  });
  return {
    notify: (method: string, params: object): void => send({ method, params }),
    request: (method: string, params: object) =>
      new Promise<Message["result"]>((resolve) => send({ id: waiting.push(resolve), method, params })),
    async stop(): Promise<void> {
      server.stdin.end();
      await ended;
    },
  };
}

/** The words of each setting's hover text, by its path. */
const shown = new Map<string, string>();

beforeAll(async () => {
  await project.copyFrom(inject("installation"));
  const lines = SETTINGS.map(({ before, after }) => `${before}: value${after}`);
  const text = [...lines, 'import { defineConfig } from "meridian";', "declare const value: any;"].join("\n");
  project.write("hover.mts", text);
  project.write("tsconfig.json", JSON.stringify({ compilerOptions: { module: "nodenext" }, files: ["hover.mts"] }));
  const uri = pathToFileURL(join(project.folder, "hover.mts")).href;
  const server = startLanguageServer();
  try {
    const capabilities = { textDocument: { hover: { contentFormat: ["markdown"] } } };
    await server.request("initialize", { processId: null, rootUri: pathToFileURL(project.folder).href, capabilities });
    server.notify("initialized", {});
    server.notify("textDocument/didOpen", { textDocument: { uri, languageId: "typescript", version: 1, text } });
    for (const [line, { path, before }] of SETTINGS.entries()) {
      const position = { line, character: before.length - 1 };
      const hover = await server.request("textDocument/hover", { textDocument: { uri }, position });
      shown.set(path, (hover?.contents?.value ?? "").replace(/```.*?```/s, "").trim());
    }
  } finally {
    await server.stop();
  }
});

test("an editor describes every setting", () => {
  expect([...shown].filter(([, words]) => words === "").map(([path]) => path)).toEqual([]);
});

test.for([
  [".routes.sameForAll", "Declares that the origin sends all visitors the same response"],
  [".routes.ttl.pageSeconds", "The TTL of most HTML pages"],
  [".routes.images.quality", "The encoder's quality"],
  [".routes.actions.cors.credentials", "Whether scripts may send cookies"],
  [".routes.match.when.share.cookie", "The cookie that identifies a visitor"],
  [".actions.jwt.cookie", "The cookie that has the token"],
  [".actions.rateLimit.perSeconds", "How many requests a client"],
  [".origins.*.place", "Where the origin runs"],
  [".regions.*.place", "Where the region's shards run"],
  [".telemetry.requestLog.percent", "The percentage of requests that are logged"],
  [".telemetry.traces.percent", "The percentage of requests that are traced"],
  [".controlAccess.grants.who", "An email address, `*@example.com` for all of a domain"],
] as const)("the description of %s is its own", ([path, words]) => {
  expect(shown.get(path)).toContain(words);
});

test("a project that emits declarations can export the schemas, their parts and what satisfies the types", async () => {
  project.write(
    "library.mts",
    `import { type ConfigInput, configSchema, defineConfig, originSchema, routeSchema } from "meridian";
    export const schemas = { configSchema, originSchema, parts: { ...routeSchema.shape, ...configSchema.shape } };
    export const routes = [{ name: "a", origin: "a", mode: "bypass" }] satisfies ConfigInput["routes"];
    export default defineConfig({ origins: {}, regions: {}, routes });`,
  );
  const options = "--ignoreConfig --declaration --outDir out --strict --module nodenext library.mts";
  await run(process.execPath, [COMPILER, ...options.split(" ")], { cwd: project.folder });
  expect(project.read("out/library.d.mts")).toContain("sameForAll");
});
