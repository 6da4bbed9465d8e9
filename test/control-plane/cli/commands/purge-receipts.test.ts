// `meridian purge verify` against a fake API with its own key: valid and forged receipts, with the API's key and with a
// saved one, and the claims that it prints. Each forgery here would pass without the signature check.

import { generateKeyPairSync, sign } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { canonicalJson } from "../../../../control-plane/api/purges/canonical-json.ts";
import { receiptSigner } from "../../../../control-plane/api/purges/receipt-signer.worker.ts";
import { register } from "../../../../control-plane/cli/commands/purge.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";
import { apiForEachTest, KEYS, problemReply, RECEIPT, REGION_LIST, type Responder, signed } from "../fake-api.ts";
import { runCommand } from "../run-command.ts";

const api = apiForEachTest();

const folder = temporaryFolder();
function fileOf(name: string, value: unknown): string {
  const file = join(folder, name);
  writeFileSync(file, typeof value === "string" ? value : JSON.stringify(value));
  return file;
}

const responderWith =
  (receipt: unknown, regions: unknown = REGION_LIST, keys: unknown = KEYS): Responder =>
  ({ url }) => {
    if (url === "/v1/keys") return { status: 200, body: keys };
    return { status: 200, body: url === "/v1/regions" ? regions : receipt };
  };

async function verify(respond: Responder, args: readonly string[]) {
  const address = await api.start(respond);
  return runCommand(register, ["purge", "verify", ...args, "--api", address, "--token", "secret"]);
}
const { signature, ...unsigned } = RECEIPT;
const foreign = receiptSigner("another deployment's cluster key");
const foreignReceipt = await foreign.sign(unsigned);

it("an empty page of purges still names its cursor", async () => {
  const address = await api.start(() => ({ status: 200, body: { purges: [], cursor: "next" } }));
  const { out } = await runCommand(register, ["purge", "list", "--api", address]);
  expect(out).toContain("purge list --cursor next");
});

it.each([
  ["a purge", { status: 200, body: { purges: [RECEIPT] } }, RECEIPT.id],
  ["the cursor of a page that is refused", { status: 403, body: {} }, "purge list --cursor next"],
])("the list reads past an empty page, and shows %s", async (_, second, shown) => {
  const empty = { status: 200, body: { purges: [], cursor: "next" } };
  const address = await api.start(({ url }) => (url.includes("cursor=next") ? second : empty));
  expect((await runCommand(register, ["purge", "list", "--api", address])).out).toContain(shown);
});

describe("a receipt that holds", () => {
  it("is signed and in every hub's log, and the output states what that does not prove", async () => {
    const run = await verify(responderWith(RECEIPT), [RECEIPT.id]);
    expect(run.exit).toBe(0);
    expect(run.out).toContain("2 of 2 regions");
    expect(run.out).toContain(`valid for the deployment's key ${signature.kid}`);
    expect(run.out).toMatch(/Not proven:[\s\S]*this key is the cluster's[\s\S]*only receipts are signed/);
    expect(run.out).toContain("`complete`");
  });

  it("holds in any order of members, and with members of a later version", async () => {
    const later = await signed({ ...unsigned, regions: [...unsigned.regions], shadow: { b: 1, a: "é" } } as never);
    const reversed = Object.fromEntries(Object.entries(later).reverse());
    expect((await verify(responderWith(reversed), [RECEIPT.id])).exit).toBe(0);
  });

  it("needs only a file and a saved key", async () => {
    const args = ["--receipt", fileOf("receipt.json", RECEIPT), "--key", fileOf("keys.json", KEYS)];
    const run = await verify(responderWith("nothing"), args);
    expect(run.exit).toBe(0);
    expect(api.requests).toEqual([]);
    expect(run.out).not.toContain("came from the same API");
    expect(run.out).toContain("they were not queried");
  });

  it("is also checked against the hubs if only the receipt comes from a file", async () => {
    const run = await verify(responderWith("nothing"), ["--receipt", fileOf("receipt.json", RECEIPT), "--json"]);
    expect(run.exit).toBe(0);
    expect(api.requests.map(({ url }) => url).sort()).toEqual(["/v1/keys", "/v1/regions"]);
    expect(JSON.parse(run.out)).toMatchObject({ id: RECEIPT.id, key: signature.kid, holds: true });
  });
});

describe("a receipt that does not hold yet", () => {
  it("is one whose purge is missing at a hub, regardless of the receipt", async () => {
    const receipt = await signed({ ...unsigned, id: "weur.k3f9x2.18" });
    const run = await verify(responderWith(receipt), [receipt.id, "--json"]);
    expect(run.exit).toBe(3);
    expect(JSON.parse(run.out)).toMatchObject({ holds: false, regions: [{ hub: "lacks it" }, { hub: "lacks it" }] });
  });

  it("is one for which a hub does not respond", async () => {
    const silent = { ...REGION_LIST, regions: REGION_LIST.regions.map(({ hub: _hub, ...region }) => region) };
    const run = await verify(responderWith(RECEIPT, silent), [RECEIPT.id]);
    expect(run.exit).toBe(3);
    expect(run.out).toContain("did not respond: enam, weur");
  });

  it("is one whose own state is not applied", async () => {
    const receipt = await signed({ ...unsigned, state: "accepted" });
    const files = ["--receipt", fileOf("accepted.json", receipt), "--key", fileOf("keys.json", KEYS)];
    expect((await verify(responderWith("nothing"), files)).exit).toBe(3);
  });
});

describe("a forgery", () => {
  const own = generateKeyPairSync("ed25519");
  const value = sign(null, Buffer.from(canonicalJson(unsigned)), own.privateKey).toString("base64url");
  // A mutant that signs the output of JSON.stringify, as if members had a fixed order.
  const uncanonical = generateKeyPairSync("ed25519");
  const mutantKey = { ...uncanonical.publicKey.export({ format: "jwk" }), kid: "mutant" };
  const mutant = sign(null, Buffer.from(JSON.stringify(unsigned)), uncanonical.privateKey).toString("base64url");

  it.each<[string, unknown, string, unknown?]>([
    ["with another state", { ...RECEIPT, state: "complete" }, "forged"],
    ["with a region more", { ...RECEIPT, regions: [...RECEIPT.regions, { region: "oc", state: "applied" }] }, "forged"],
    ["with a member less", { ...RECEIPT, reason: undefined }, "forged"],
    ["with a member more", { ...RECEIPT, note: "all is well" }, "forged"],
    ["with another purge's signature", { ...RECEIPT, id: "weur.k3f9x2.16" }, "forged"],
    ["signed with another key under the true one's name", { ...RECEIPT, signature: { ...signature, value } }, "forged"],
    [
      "signed without canonicalisation",
      { ...RECEIPT, signature: { ...signature, kid: "mutant", value: mutant } },
      "forged",
      { keys: [mutantKey] },
    ],
    ["of another deployment", foreignReceipt, "unknown-key"],
  ])("%s is refused", async (_what, receipt, code, keys = KEYS) => {
    const { id } = receipt as { id: string };
    const run = await verify(responderWith(receipt, REGION_LIST, keys), [id, "--json"]);
    expect(run.exit).toBe(1);
    expect(JSON.parse(run.out)).toMatchObject({ error: { code } });
    expect(run.err).toMatch(code === "forged" ? /The signature of weur\S+ is invalid/ : /not among those given/);
  });

  it("is detected with the saved key, even if the API returns a matching false key", async () => {
    const api = responderWith(foreignReceipt, REGION_LIST, await foreign.keys());
    const run = await verify(api, [unsigned.id, "--key", fileOf("keys.json", KEYS)]);
    expect([run.exit, run.err]).toEqual([1, expect.stringContaining("not among those given")]);
  });

  it("without any signature is no receipt of the API", async () => {
    expect((await verify(responderWith(unsigned), [unsigned.id])).exit).toBe(1);
  });
});

describe("usage", () => {
  it.each([
    ["neither an id nor a receipt", () => []],
    ["another id than the receipt's", () => ["weur.k3f9x2.99", "--receipt", fileOf("receipt.json", RECEIPT)]],
    ["a file that is not there", () => ["--receipt", "/nonexistent-file-of-a-test"]],
    ["a file that is no JSON", () => ["--receipt", fileOf("text", "hello")]],
    ["a file that is no receipt", () => ["--receipt", fileOf("other.json", { id: 1 })]],
    ["a file that is no key", () => [RECEIPT.id, "--key", fileOf("receipt.json", RECEIPT)]],
  ])("is wrong with %s, without any request", async (_what, args) => {
    const run = await verify(responderWith(RECEIPT), args());
    expect(run.exit).toBe(2);
    expect(api.requests).toEqual([]);
  });

  it("fails if the hub cannot be queried", async () => {
    const run = await verify(() => problemReply("no-such-purge", "no hub knows it"), ["weur.k3f9x2.99"]);
    expect(run).toMatchObject({ exit: 1, err: expect.stringContaining("no hub knows it") });
  });
});
