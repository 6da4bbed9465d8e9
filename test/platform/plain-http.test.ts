// Visitors on plain HTTP, in front of a server whose ports 80 and 443 respond differently.

import { createHmac } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import type { IncomingHttpHeaders, RequestListener } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { type Grant, signatureParameters, signedUrlText } from "../../config/runtime/url/signed-url.ts";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { closedPort } from "../fixtures/free-ports.node.ts";
import { type Platform, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";
import { type Listener, listen } from "./fixture/relay.node.ts";

const KEY = "key-of-the-origin";
const CHALLENGE = "/.well-known/acme-challenge/to-k_en";
const LOGIN = { method: "POST", body: "password=secret" };
const secretHeader = { name: "X-Origin-Key", secret: "ORIGIN_KEY" };

interface Arrived {
  readonly port: 80 | 443;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** As certbot sets up nginx. */
const redirecting: RequestListener = ({ url, headers }, response) => {
  if (url === CHALLENGE) response.end("the token");
  else response.writeHead(301, { location: `https://${headers.host}${url}`, "cache-control": "max-age=600" }).end();
};

const arrived: Arrived[] = [];
const listeners: Listener[] = [];
const names: Record<string, string> = {};
let port80 = redirecting;

const ports = (): number[] => arrived.map(({ port }) => port);

async function startServer(port: Arrived["port"], respond: RequestListener): Promise<string> {
  const listener = await listen(async (request, response) => {
    arrived.push({ port, path: `${request.url}`, headers: request.headers, body: await text(request) });
    respond(request, response);
  });
  listeners.push(listener);
  return `http://127.0.0.1:${listener.port}`;
}

beforeAll(async () => {
  const plain = await startServer(80, (request, response) => port80(request, response));
  const secure = await startServer(443, (_, response) =>
    response.writeHead(200, { "cache-control": "max-age=3600" }).end("from 443"),
  );
  for (const name of ["www.example.com", "origin.example.com", "shop.vercel.app"])
    Object.assign(names, { [name]: secure, [`${name}:80`]: plain });
  Object.assign(names, {
    "closed.example.com": secure,
    "closed.example.com:80": `http://127.0.0.1:${await closedPort()}`,
  });
});
afterAll(() => Promise.all(listeners.map((listener) => listener.stop())));
beforeEach(() => {
  port80 = redirecting;
  arrived.length = 0;
});

const ORIGINS: ConfigInput["origins"] = {
  www: { url: "https://www.example.com", secretHeader },
  named: { url: "https://origin.example.com", host: "named.example.com" },
  vercel: { url: "https://shop.vercel.app" },
  closed: { url: "https://closed.example.com", breakerFailures: 1, breakerOpenSeconds: 600, backups: ["vercel"] },
  port: { url: "https://origin.example.com:8443" },
  plain: { url: "http://origin.example.com" },
  bucket: { url: "https://shop.vercel.app", s3: { region: "auto", accessKeyId: "S3_ID", secretAccessKey: "S3_KEY" } },
};

/** The routes that differ from a plain one. Each has the host of its name. */
const RULES: Readonly<Record<string, Partial<ConfigInput["routes"][number]>>> = {
  redirect: { actions: { redirect: { https: true, hosts: { from: ["redirect.example.com"], to: "b.example.com" } } } },
  header: { actions: { request: { set: { "x-api-key": KEY } } } },
  rewrite: { actions: { rewrite: [{ from: "/*", to: "/index.html" }] } },
  signed: { actions: { signed: { keys: { a: "URL_KEY" } } } },
  staging: { actions: { password: { secret: "URL_KEY" } } },
  "staging-bucket": { origin: "bucket", actions: { password: { secret: "URL_KEY" } } },
  "staging-plain": { origin: "plain", actions: { password: { secret: "URL_KEY" } } },
  resident: { residency: ["weur"] },
};

const config: ConfigInput = {
  origins: ORIGINS,
  regions: { weur: { shards: 1 } },
  routes: [
    ...Object.keys(ORIGINS).map((name) => ({ name, origin: name })),
    ...Object.entries(RULES).map(([name, rules]) => ({ name, origin: "vercel", ...rules })),
  ].map((route) => ({ ...route, match: { hosts: [`${route.name}.example.com`] } })),
};

function usePlatform(
  ownCode?: string,
): (url: string, options?: Parameters<Platform["fetch"]>[1]) => ReturnType<Platform["fetch"]> {
  let platform: Platform;
  let folder: string | undefined;
  beforeAll(async () => {
    if (ownCode !== undefined) {
      folder = await mkdtemp(join(tmpdir(), "meridian-plain-"));
      await writeFile(join(folder, "meridian.worker.ts"), ownCode);
    }
    const configFile = folder && join(folder, "meridian.config.ts");
    const bindings = { ORIGIN_KEY: KEY, S3_ID: "id", S3_KEY: KEY, URL_KEY: KEY };
    platform = await startPlatform({ entry: WITHOUT_TIMEOUTS, config, names, bindings, configFile });
  });
  afterAll(async () => {
    await platform?.stop();
    if (folder !== undefined) await rm(folder, { recursive: true });
  });
  return (url, options) => platform.fetch(url, options);
}

describe("without own code", () => {
  const visit = usePlatform();
  const redirectOf = async (...args: Parameters<typeof visit>): Promise<string> => {
    const { status, headers } = await visit(...args);
    return `${status} ${headers.location}`;
  };

  test.each(["www", "named", "vercel"])("port 80 of %s redirects to the public name, also a password", async (site) => {
    const url = `//${site}.example.com/login?next=%2F`;
    expect(await redirectOf(`http:${url}`)).toBe(`301 https:${url}`);
    expect(await redirectOf(`http:${url}`, LOGIN)).toBe(`301 https:${url}`);
    expect(ports()).toEqual([80, 80]);
  });

  test.each(["staging-bucket", "staging-plain"])("%s asks for its password only under https", async (site) => {
    const url = `//${site}.example.com/a?b`;
    expect(await redirectOf(`http:${url}`)).toBe(`307 https:${url}`);
    expect((await visit(`https:${url}`)).status).toBe(401);
    expect(ports()).toEqual([]);
  });

  test("neither scheme gets the other's response, and a POST on http leaves the https page cached", async () => {
    const url = "//www.example.com/page";
    for (const _ of [1, 2, 3]) {
      expect((await visit(`http:${url}`)).status).toBe(301);
      expect((await visit(`https:${url}`)).text).toBe("from 443");
    }
    await visit(`http:${url}`, LOGIN);
    expect((await visit(`https:${url}`)).headers["cache-status"]).toContain(";hit");
  });

  test("a port 80 with content serves pages and forms, and Cache-Status says why nothing is cached", async () => {
    port80 = (_, response) => response.writeHead(200, { "cache-control": "max-age=600" }).end("from 80");
    const { text, headers } = await visit("http://named.example.com/");
    expect([text, headers["cache-status"]]).toEqual(["from 80", expect.stringContaining("detail=plain-http")]);
    await visit("http://named.example.com/form", LOGIN);
    expect(arrived.at(-1)).toMatchObject({ port: 80, body: LOGIN.body, headers: { "x-forwarded-proto": "http" } });
  });

  test.each(["www", "named", "vercel", "redirect", "header", "rewrite", "resident", "staging"])(
    "a certificate's challenge reaches port 80 of %s, without a key",
    async (site) => {
      const { text } = await visit(`http://${site}.example.com${CHALLENGE}`, { headers: { "x-api-key": "forged" } });
      expect(text).toBe("the token");
      expect(JSON.stringify(arrived)).not.toMatch(new RegExp(`${KEY}|forged`));
    },
  );

  test("only port 443 gets the secret header and the mark of Meridian's own fetch", async () => {
    await visit("https://www.example.com/form", LOGIN);
    await visit("http://www.example.com/form", { headers: { x_origin_key: "forged" } });
    const secrets = arrived.map(({ headers }) => Object.keys(headers).filter((name) => /key|internal/.test(name)));
    expect(secrets.map((each) => each.sort())).toEqual([["meridian-internal-fetch", "x-origin-key"], []]);
  });

  test("a port 80 that demands the secret header leads to https, but another server's refusal stays", async () => {
    port80 = (_, response) => response.writeHead(403).end();
    expect(await redirectOf("http://www.example.com/a")).toBe("301 https://www.example.com/a");
    expect(await redirectOf("http://www.example.com/a", LOGIN)).toBe("308 https://www.example.com/a");
    expect((await visit("http://vercel.example.com/a")).status).toBe(403);
  });

  test("a closed port 80 leads to https, and neither opens the breaker nor starts a failover", async () => {
    for (const path of ["a", "b", "c", "d"])
      expect(await redirectOf(`http://closed.example.com/${path}`)).toBe(`302 https://closed.example.com/${path}`);
    expect(await redirectOf("http://closed.example.com/a", LOGIN)).toBe("307 https://closed.example.com/a");
    expect(arrived).toEqual([]);
    expect((await visit("https://closed.example.com/a", LOGIN)).status).toBe(200);
    expect(new Set(arrived.map(({ headers }) => headers.host))).toEqual(new Set(["closed.example.com"]));
  });

  test("a POST that port 80 may have carried out is not redirected, because its client would repeat it", async () => {
    port80 = ({ socket }) => socket.destroy();
    expect((await visit("http://vercel.example.com/order", LOGIN)).status).toBe(502);
    expect((await visit("http://vercel.example.com/order")).status).toBe(302);
  });

  test.each(["port", "header", "rewrite", "resident"])("Meridian itself redirects a visitor of %s", async (site) => {
    expect(await redirectOf(`http://${site}.example.com/a?b`)).toBe(`301 https://${site}.example.com/a?b`);
    expect(await redirectOf(`http://${site}.example.com/a`, LOGIN)).toBe(`308 https://${site}.example.com/a`);
    expect(arrived).toEqual([]);
  });

  test("a signed URL keeps its signature on the way to https", async () => {
    const grant: Grant = { host: "signed.example.com", scope: { kind: "url", target: "/a" }, expires: 4_000_000_000 };
    const signature = createHmac("sha256", KEY).update(signedUrlText(grant)).digest("base64url");
    const url = `//${grant.host}/a?${signatureParameters(grant, "a", signature)}`;
    expect(await redirectOf(`http:${url}`)).toBe(`301 https:${url}`);
    expect((await visit(`https:${url}`)).status).toBe(200);
  });

  test.each([
    ["plain", 80],
    ["bucket", 443],
  ])("the origin %s is contacted at port %i, and cached for visitors on http", async (site, port) => {
    port80 = (_, response) => response.writeHead(200, { "cache-control": "max-age=600" }).end("from 80");
    for (const _ of [1, 2]) await visit(`http://${site}.example.com/file.txt`);
    const { text, headers } = await visit(`http://${site}.example.com/file.txt`);
    expect([text, headers["cache-status"]]).toEqual([`from ${port}`, expect.stringContaining(";hit")]);
  });
});

describe("with a fetchOrigin that adds a key", () => {
  const visit = usePlatform(`export default {
    fetchOrigin: (request, next) => next(new Request(request, { headers: { "x-api-key": "${KEY}" } })),
  };`);

  test("the key travels only to port 443, and port 80 gets nothing but a certificate's challenge", async () => {
    expect((await visit("http://vercel.example.com/a")).headers.location).toBe("https://vercel.example.com/a");
    expect((await visit(`http://vercel.example.com${CHALLENGE}`)).text).toBe("the token");
    await visit("https://vercel.example.com/a", LOGIN);
    expect(arrived.map(({ port, headers }) => `${port} ${headers["x-api-key"]}`)).toEqual([
      "80 undefined",
      `443 ${KEY}`,
    ]);
  });
});
