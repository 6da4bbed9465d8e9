// Writing a first deployment's hosts into files as users have them. wrangler and the configuration's loader read the result.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ingressOf } from "../../../../config/deployment/platform-settings.ts";
import { configurationWithControlHost } from "../../../../control-plane/deploy/hosts/host-edits.ts";
import { editedBytes, writeHosts } from "../../../../control-plane/deploy/hosts/write-hosts.node.ts";
import { readSettings } from "../../../../control-plane/deploy/wrangler/read-settings.node.ts";
import { loadConfiguration } from "../../../../control-plane/local/prepare/configuration.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";
import { ROOT } from "../../../tidy/source-tree.ts";

const controlHost = "cdn-control.example.com";
const routes = [
  { pattern: "www.example.com/*", kind: "route", zone: "example.com" },
  { pattern: controlHost, kind: "domain" },
] as const;
const MEMBERS = `"origins": { "site": { "url": "https://www.example.com" } }, "regions": { "weur": {} }, "routes": [{ "name": "all", "origin": "site" }]`;
const MODULE = `// Not this: export default {\nconst defineConfig = (config) => config;\n\nexport default defineConfig({ // mine\n\t${MEMBERS},\n});\n`;
const TOML = '# Ours\nname = "cdn" # short\n\nmain = "worker.js"\n';

function makeFolder(): string {
  const folder = temporaryFolder();
  return folder;
}

interface Given {
  readonly wrangler?: string;
  readonly configuration?: string;
  readonly names?: readonly [wrangler: string, configuration: string];
  readonly environment?: string;
}

async function write({
  wrangler = TOML,
  configuration = MODULE,
  names = ["wrangler.toml", "cdn.ts"],
  environment,
}: Given) {
  const folder = makeFolder();
  const files = { wrangler: join(folder, names[0]), configuration: join(folder, names[1]) };
  writeFileSync(files.wrangler, wrangler);
  writeFileSync(files.configuration, configuration);
  const loaded = await loadConfiguration(files.configuration);
  if (loaded.kind !== "loaded") throw new Error(loaded.lines.join("\n"));
  const settings = readSettings(environment, files.wrangler);
  const result = await writeHosts({ routes, controlHost }, { config: loaded.config, settings }, files);
  expect(readdirSync(folder).sort()).toEqual([...names].sort());
  return {
    result,
    wrangler: readFileSync(files.wrangler, "utf8"),
    configuration: readFileSync(files.configuration),
    ingress: ingressOf(readSettings(environment, files.wrangler), result.kind === "written" ? result.config : {}),
  };
}

const ADDED = `workers_dev = false
routes = [
  { pattern = "www.example.com/*", zone_name = "example.com" },
  { pattern = "cdn-control.example.com", custom_domain = true },
]
`;
const EDITED = MODULE.replace("// mine\n", `// mine\n\tcontrolHost: "${controlHost}",\n`);

test.each<[string, (text: string) => string]>([
  ["line feeds", (text) => text],
  ["a byte order mark and CRLF", (text) => `\uFEFF${text.replaceAll("\n", "\r\n")}`],
])("files with %s get the new lines, and keep every other byte", async (_, saved) => {
  const { wrangler, configuration } = await write({ wrangler: saved(TOML), configuration: saved(MODULE) });
  expect(wrangler).toBe(saved(TOML.replace("# short\n", `# short\n${ADDED}`)));
  expect(configuration.toString()).toBe(saved(EDITED));
});

test("a file in UTF-16 is edited in UTF-16", () => {
  const saved = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, "utf16le").swap16();
  const file = join(makeFolder(), "cdn.ts");
  writeFileSync(file, saved(MODULE));
  expect(editedBytes(file, (text) => configurationWithControlHost(text, controlHost))).toEqual(saved(EDITED));
});

const staging = (lines: string): Given => ({
  wrangler: `${TOML}\n[env.staging] # ours\n${lines}`,
  environment: "staging",
});

test.each<[string, Given]>([
  ["a clone's file", { wrangler: readFileSync(`${ROOT}wrangler.toml`, "utf8") }],
  ["a clone's staging", { wrangler: readFileSync(`${ROOT}wrangler.toml`, "utf8"), environment: "staging" }],
  ["a file without a last line end", { wrangler: 'name = "cdn"' }],
  [
    "JSON files",
    { names: ["wrangler.jsonc", "cdn.json"], wrangler: '// {\n{\n  "name": "cdn"\n}', configuration: `{${MEMBERS}}` },
  ],
  ["an empty environment", staging("")],
  ["an environment with dotted variables", staging('vars.A = "1"\n')],
  ["an environment with inline variables", staging('vars = { A = "1" }\n')],
  ["an environment with no variables", staging("vars = {}\n")],
  ["an environment with a table of variables", staging('routes = [] # none\n[env.staging.vars]\nA = "1"\n')],
])("%s can be given the hosts", async (_, given) => {
  expect((await write(given)).ingress).toMatchObject({ routes, controlHost, workersDev: false });
});

test("an environment's hosts change neither the main environment nor the configuration", async () => {
  const { wrangler, configuration } = await write(staging("workers_dev = true # for now\n"));
  expect([wrangler.slice(0, TOML.length), configuration.toString()]).toEqual([TOML, MODULE]);
  expect(wrangler).toContain("workers_dev = false # for now\n");
});

test.each([
  `const made = () => ({ ${MEMBERS} });\nexport default made();\n`,
  `export default { ${MEMBERS}, controlHost: undefined };\n`,
])(
  "a configuration that cannot be edited stays as it is, and a variable names the control host, case %#",
  async (text) => {
    const { wrangler, configuration } = await write({ configuration: text });
    expect(configuration.toString()).toBe(text);
    expect(wrangler).toContain(`vars.MERIDIAN_CONTROL_HOST = "${controlHost}"`);
  },
);

test("if wrangler would not read the new lines as settings, neither file changes and the lines are printed", async () => {
  const text = 'build.command = """\nname=cdn make\n"""\nname = "cdn"\n';
  const { result, wrangler, configuration } = await write({ wrangler: text });
  expect([wrangler, configuration.toString()]).toEqual([text, MODULE]);
  expect(result).toEqual({ kind: "unwritten", lines: expect.arrayContaining(["  workers_dev = false"]) });
});
