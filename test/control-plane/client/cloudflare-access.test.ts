// The command line and the published client behind Cloudflare Access, over real connections: both pass with a service
// token, say what to do without one, and keep their secrets.

import { inspect } from "node:util";
import { describe, expect, test } from "vitest";
import { register as purge } from "../../../control-plane/cli/commands/purge.node.ts";
import { register as tail } from "../../../control-plane/cli/commands/tail.node.ts";
import { MeridianClient, type MeridianError } from "../../../control-plane/client/client.web.ts";
import { diversionOf, type ServiceToken } from "../../../control-plane/client/cloudflare-access.ts";
import { apiForEachTest, FakeApi, RECEIPT, type Reply } from "../cli/fake-api.ts";
import { runCommand } from "../cli/run-command.ts";
import { behindAccess, FORBIDDEN, LOGIN, SERVICE_TOKEN } from "./access-gate.ts";

const api = apiForEachTest();

const start = (refusal?: Reply): Promise<string> =>
  api.start(behindAccess(({ url }) => ({ status: 200, body: url.startsWith("/v1/tail") ? "" : RECEIPT }), refusal));

/** Makes one call. `code` is undefined after a success; `said` is everything that the program shows. */
type Caller = (api: string, access?: ServiceToken, token?: string) => Promise<{ code?: string; said: string }>;

const byCommand =
  (register: typeof purge, ...words: string[]): Caller =>
  async (address, access, token) => {
    const variables = {
      MERIDIAN_API: address,
      MERIDIAN_TOKEN: token,
      MERIDIAN_ACCESS_CLIENT_ID: access?.clientId,
      MERIDIAN_ACCESS_CLIENT_SECRET: access?.clientSecret,
    };
    const environment = JSON.parse(JSON.stringify(variables));
    const { out, err, exit } = await runCommand(register, [...words, "--json"], { environment });
    // The stand-in ends a stream at once, which `tail` reports with 3.
    const hasPassed = exit === (words[0] === "tail" ? 3 : 0);
    return { code: hasPassed ? undefined : exit === 2 ? "usage" : JSON.parse(out).error.code, said: out + err };
  };

const byClient: Caller = (address, access, token) =>
  new MeridianClient({ api: address, token, access }).purge({ tags: ["a"] }).then(
    () => ({ said: "" }),
    (error: MeridianError) => ({ code: error.code, said: inspect(error) }),
  );

describe.each<[string, Caller, string]>([
  ["a command", byCommand(purge, "purge", "--tag", "a"), "MERIDIAN_ACCESS_CLIENT_SECRET"],
  ["a command with a stream", byCommand(tail, "tail"), "MERIDIAN_ACCESS_CLIENT_SECRET"],
  ["the published client", byClient, "access.clientSecret"],
])("%s", (_, call, secretsName) => {
  test.each(["mine", undefined])("passes with a service token, and sends the bearer token %s", async (token) => {
    const access = { ...SERVICE_TOKEN, clientSecret: `${SERVICE_TOKEN.clientSecret}\n` };
    expect((await call(await start(), access, token)).code).toBeUndefined();
    expect(api.requests.map((request) => request.token)).toEqual([token && `Bearer ${token}`]);
  });

  test.each<[string, Reply, string]>([
    ["a login page", LOGIN, "access-refused"],
    ["a refusal of Access", FORBIDDEN, "access-refused"],
    ["a refusal without a mark", { status: 401, body: "" }, "not-the-api"],
    ["another refusal with the number 1010", { status: 403, body: "error code: 1020, ray 1010" }, "not-the-api"],
  ])("says after %s what to give or to check, and sends only one request", async (_what, refusal, code) => {
    const address = await start(refusal);
    const without = await call(address, undefined, "mine");
    const wrong = await call(address, { ...SERVICE_TOKEN, clientSecret: "cfast_wrong" }, "mine");
    expect(without).toEqual({ code, said: expect.stringMatching(`create a service token.*${secretsName}`) });
    expect(wrong).toEqual({ code, said: expect.stringMatching(`check .*${secretsName}.*Service Auth`) });
    expect(wrong.said).not.toMatch(/cfast_|meta=/);
    expect(api.requests).toHaveLength(2);
  });

  test("names itself, because the zone may refuse a request without a User-Agent", async () => {
    await call(await start(), SERVICE_TOKEN);
    expect(api.agents).toEqual(["Meridian"]);
  });

  test.each<[string, unknown]>([
    ["text", "error code: 1010"],
    ["JSON", { title: "Error 1010: Access denied", status: 403, detail: "Blocked.", error_code: 1010 }],
    ["a page", '<h1><span class="cf-error-type">Error</span> <span class="cf-error-code">1010</span></h1>'],
  ])("advises on the zone, not on Access, after error 1010 as %s", async (_form, body) => {
    const { code, said } = await call(await start({ status: 403, body }), undefined, "mine");
    expect([code, said]).toEqual(["not-the-api", expect.stringMatching(/Integrity Check.*configuration rule/)]);
    expect(said).not.toContain("service token");
  });

  test.each([301, 302, 307])("takes no secret along a redirect with the status %d", async (status) => {
    const elsewhere = new FakeApi();
    const location = await elsewhere.start(() => ({ status: 200, body: RECEIPT }));
    const outcome = await call(await api.start(() => ({ status, body: "", headers: { location } })), SERVICE_TOKEN);
    elsewhere.stop();
    expect(outcome).toEqual({ code: "not-the-api", said: expect.stringContaining(`redirects to ${location}`) });
    expect(elsewhere.requests).toEqual([]);
  });

  test.each([undefined, "", "cfast_a\ncfast_b", "CF-Access-Client-Secret: cfast_a"])(
    "names the secret %j as the cause without showing it, and sends nothing",
    async (clientSecret) => {
      const { code, said } = await call(await start(), { ...SERVICE_TOKEN, clientSecret }, "mine");
      expect([code, said]).toEqual([expect.any(String), expect.stringContaining(secretsName)]);
      expect(said).not.toContain("cfast_");
      expect(api.requests).toEqual([]);
    },
  );

  test("does not show a malformed bearer token", async () => {
    const { said } = await call(await start(), SERVICE_TOKEN, "mrd_a\nmrd_b");
    expect(said).toContain("characters that no token has");
    expect(said).not.toContain("mrd_");
  });
});

test.each([
  ["https://ops.cloudflareaccess.com/login", "access-refused"],
  ["https://notcloudflareaccess.com/?cloudflareaccess.com", "not-the-api"],
  ["http://[", undefined],
])("a redirect to %s is %s", (location, code) => {
  const response = { api: "https://control.example", status: 302, header: () => location, body: "" };
  expect(diversionOf(response, undefined, { clientId: "id", clientSecret: "secret" })?.code).toBe(code);
});

test.each<[string, Caller]>([
  ["a command", byCommand(purge, "purge", "--tag", "a")],
  ["the client", byClient],
])("%s names a challenge and Bot Fight Mode, and advises no service token", async (_, call) => {
  const { code, said } = await call(
    await start({ status: 403, headers: { "cf-mitigated": "challenge" }, body: "Just a moment..." }),
  );
  expect([code, said]).toEqual(["not-the-api", expect.stringMatching(/challenge.*Bot Fight Mode cannot be skipped/s)]);
  expect(said).not.toContain("service token");
});
