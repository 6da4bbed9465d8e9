// The GraphQL recipe in front of real Apollo Server and Yoga. Each request is sent directly and three times through
// Meridian, so that the last one can be a hit, and all responses must be equal. Apollo's persisted queries also run
// behind the configuration that `init` writes.

import { createHash } from "node:crypto";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { cacheStatusOf, HIT, type Running } from "../fixtures/cluster.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { freePorts, type Meridian, meridianOnPlatform } from "./meridian.node.ts";
import { type Program, serve } from "./program.node.ts";
import { startRecipe } from "./recipes.node.ts";

type StringRecord = Readonly<Record<string, string>>;

interface Call {
  readonly method: "GET" | "POST";
  readonly search?: string;
  readonly body?: string;
  readonly headers: StringRecord;
}

const CLIENT: StringRecord = {
  "user-agent": "Mozilla/5.0",
  origin: "https://app.example.com",
  cookie: "_ga=GA1.1.1.1",
};
const JSON_TYPE: StringRecord = { "content-type": "application/json" };

const get = (parameters: StringRecord, headers: StringRecord): Call => ({
  method: "GET",
  search: `?${new URLSearchParams(parameters)}`,
  headers,
});
const post = (query: string, headers: StringRecord = {}): Call => ({
  method: "POST",
  body: JSON.stringify({ query }),
  headers: { ...JSON_TYPE, ...headers },
});
const price = (id: number): string => `{ price(id: ${id}) }`;

describe.each(["Apollo", "Yoga"])("%s", (server) => {
  let direct: string;
  let program: Program;
  let cdn: Running;

  beforeAll(async () => {
    const { site } = await freePorts();
    direct = `http://127.0.0.1:${site}`;
    const env = { PORT: String(site) };
    program = await serve(site, process.execPath, [`${ROOT}test/sites/apps/graphql/server.js`, server], { env });
    cdn = await startRecipe("GraphQL", direct);
  });
  afterAll(() => Promise.all([cdn?.end(), program?.stop()]));

  const send = (
    { search = "", headers, ...rest }: Call,
    base = cdn.cluster.frontDoor,
  ): ReturnType<Running["request"]> =>
    cdn.request(`${base}/graphql${search}`, { ...rest, headers: { ...CLIENT, ...headers } });

  async function compared(call: Call): Promise<{ readonly text: string; readonly isHit: boolean }> {
    const { status, text, headers } = await send(call, direct);
    const responses = [await send(call), await send(call), await send(call)] as const;
    for (const response of responses)
      expect(response).toMatchObject({ status, text, headers: { "content-type": headers["content-type"] } });
    return { text: text.trim(), isHit: HIT.test(cacheStatusOf(responses[2])) };
  }

  test.each([
    ["POST", 10, post(price(1))],
    [
      "POST that accepts GraphQL's own media type",
      10,
      post(price(1), { accept: "application/graphql-response+json, application/json;q=0.9" }),
    ],
    [
      "POST that also accepts streams",
      10,
      post(price(1), {
        accept: "application/graphql-response+json, application/json, text/event-stream, multipart/mixed",
      }),
    ],
    ["POST with a token", 20, post(price(2), { authorization: "Bearer ada" })],
    ["GET with Content-Type", 30, get({ query: price(3) }, JSON_TYPE)],
    ["GET with Apollo-Require-Preflight", 40, get({ query: price(4) }, { "apollo-require-preflight": "true" })],
    ["GET with X-Apollo-Operation-Name", 50, get({ query: price(5) }, { "x-apollo-operation-name": "Price" })],
  ])("a public query in a %s becomes a hit", async (_, value, call) => {
    expect(await compared(call)).toEqual({ text: `{"data":{"price":${value}}}`, isHit: true });
  });

  test.each(["authorization", "x-api-key"])("users with %s get their own responses", async (header) => {
    await compared(post("{ me }"));
    for (const user of ["ada", "bob"]) {
      expect(await compared(post("{ me }", { [header]: user }))).toEqual({
        text: `{"data":{"me":"${user}"}}`,
        isHit: false,
      });
    }
  });

  test("an API key beside a token reaches the server", async () => {
    const { text } = await compared(post("{ name: me }", { authorization: "Bearer app", "x-api-key": "cy" }));
    expect(text).toBe('{"data":{"name":"cy"}}');
  });

  test("errors are not stored", async () => {
    expect(await compared(post("{ broken }"))).toEqual({ text: expect.stringContaining("is down"), isHit: false });
  });

  test("each mutation runs once", async () => {
    for (const order of [1, 2])
      expect(JSON.parse((await send(post("mutation { order }"))).text)).toEqual({ data: { order } });
  });

  test("a browser gets the server's start page", async () => {
    const { status, headers } = await send(get({}, { accept: "text/html,*/*;q=0.8" }));
    expect([status, headers["content-type"]]).toEqual([200, expect.stringContaining("text/html")]);
  });

  if (server !== "Apollo") return;

  test("a stored response does not let a request pass the CSRF check", async () => {
    await compared(get({ query: price(6) }, JSON_TYPE));
    expect((await send(get({ query: price(6) }, {}))).status).toBe(400);
  });

  test("a persisted query is unknown, is registered, and becomes a hit", async () => {
    const sha256Hash = createHash("sha256").update(price(7)).digest("hex");
    const extensions = JSON.stringify({ persistedQuery: { version: 1, sha256Hash } });
    expect((await send(get({ extensions }, JSON_TYPE))).text).toContain("PersistedQueryNotFound");
    await send(get({ extensions, query: price(7) }, JSON_TYPE));
    expect(await compared(get({ extensions }, JSON_TYPE))).toEqual({ text: '{"data":{"price":70}}', isHit: true });
  });
});

describe("Apollo's persisted queries behind init", () => {
  /** The requests of Apollo Client with `useGETForHashedQueries`. It registers an unknown query with a POST. */
  const headers = { ...JSON_TYPE, accept: "application/graphql-response+json,application/json;q=0.9" };
  const query = "query Price($id: Int!) { price(id: $id) }";
  const extensions = { persistedQuery: { version: 1, sha256Hash: createHash("sha256").update(query).digest("hex") } };
  let program: Program;
  let cdn: Meridian;

  beforeAll(async () => {
    const { site } = await freePorts();
    const env = { PORT: String(site) };
    program = await serve(site, process.execPath, [`${ROOT}test/sites/apps/graphql/server.js`, "Apollo"], { env });
    cdn = await meridianOnPlatform(`http://127.0.0.1:${site}/graphql`);
  });
  afterAll(() => Promise.all([cdn?.stop(), program?.stop()]));

  async function send(search: string, init: RequestInit) {
    const response = await fetch(`${cdn.url}/graphql${search}`, init);
    const isHit = HIT.test(response.headers.get("cache-status") ?? "");
    return { status: response.status, text: (await response.text()).trim(), isHit };
  }

  function read(id: number, requestHeaders: StringRecord = headers): ReturnType<typeof send> {
    const parameters = { operationName: "Price", variables: `{"id":${id}}`, extensions: JSON.stringify(extensions) };
    return send(`?${new URLSearchParams(parameters)}`, { headers: requestHeaders });
  }

  const write = (body: object): ReturnType<typeof send> =>
    send("", { method: "POST", headers, body: JSON.stringify(body) });
  const expectHit = (id: number): Promise<void> =>
    expect
      .poll(() => read(id), { timeout: 30_000 })
      .toEqual({ status: 200, text: `{"data":{"price":${id * 10}}}`, isHit: true });

  test("a query is unknown, is registered, and becomes a hit for each of its variables", async () => {
    expect((await read(1)).text).toContain("PersistedQueryNotFound");
    await write({ operationName: "Price", variables: { id: 1 }, extensions, query });
    await expectHit(1);
    await expectHit(2);
  });

  test("a stored response does not let a request pass the CSRF check", async () => {
    await expectHit(1);
    expect((await read(1, { accept: headers.accept })).status).toBe(400);
  });

  test("a mutation invalidates them", async () => {
    await expectHit(1);
    await write({ query: "mutation { order }" });
    expect((await read(1)).isHit).toBe(false);
  });
});
