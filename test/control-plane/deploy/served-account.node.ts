// The stand-in for Cloudflare's API on a port of its own, with the product's client. Nothing that is uploaded runs.

import { randomUUID } from "node:crypto";
import { text } from "node:stream/consumers";
import { expect, onTestFinished } from "vitest";
import { type Account, callerOf } from "../../../control-plane/deploy/account/account.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { ACCOUNT_ID, API_TOKEN, StandInAccount } from "../../package/cloudflare/account.node.ts";

/** A new account, until the test ends. The test fails if it calls a route that is unknown or deprecated. */
export async function servedAccount(): Promise<{
  readonly cloud: StandInAccount;
  readonly account: Account;
  readonly endLogin: () => void;
}> {
  const cloud = new StandInAccount();
  const { url: base } = await serve(async (request, response) => {
    const init = { method: request.method, headers: { authorization: `${request.headers.authorization}` } };
    const cloudResponse = await cloud.respond(
      new Request(`http://api${request.url}`, { ...init, body: (await text(request)) || null }),
    );
    response.writeHead(cloudResponse.status).end(await cloudResponse.text());
  });
  onTestFinished(() => {
    expect(cloud.unknownCalls).toEqual([]);
  });
  const headers = { authorization: `Bearer ${API_TOKEN}` };
  // Like that of `wrangler login`, the token works until `endLogin`, and again after a renewal.
  const endLogin = (): void => void Object.assign(headers, { authorization: "Bearer ended" });
  const renew = async (): Promise<void> => void Object.assign(headers, { authorization: `Bearer ${API_TOKEN}` });
  return { cloud, account: { id: ACCOUNT_ID, call: callerOf(base, headers), renew }, endLogin };
}

/** What a Worker has besides Meridian's code and objects, or instead of them. */
export interface Uploaded {
  readonly variables?: Readonly<Record<string, string>>;
  readonly secrets?: Readonly<Record<string, string>>;
  readonly script?: string;
  /** Meridian's own script, which comes with its objects. */
  readonly release?: string;
  readonly migration?: string;
}

/** Makes a new version of the Worker `cdn` live, and returns its id. */
export function putVersion(
  cloud: StandInAccount,
  { variables = {}, secrets = {}, script, release = "", migration }: Uploaded = {},
): string {
  const bindings = [
    ...(script === undefined ? ["SHARD", "HUB"] : []).map((name) => ({ type: "durable_object_namespace", name })),
    ...Object.entries(variables).map(([name, text]) => ({ type: "plain_text", name, text })),
  ];
  const metadata = { main_module: "worker.js", bindings };
  const version = { id: randomUUID(), script: script ?? release, wasm: {}, metadata, secrets, migration };
  const { versions = [], deployments = [] } = cloud.workers.get("cdn") ?? {};
  cloud.workers.set("cdn", {
    versions: [...versions, version],
    deployments: [version, ...deployments],
    workersDev: false,
  });
  return version.id;
}

/** Gives a Worker these routes, and as custom domains those without a path. */
export function attach(cloud: StandInAccount, patterns: readonly string[], worker = "cdn"): void {
  for (const pattern of patterns) (pattern.includes("/") ? cloud.routes : cloud.domains).set(pattern, worker);
}

/** The routes and custom domains of the account. */
export const patternsIn = ({ routes, domains }: StandInAccount): string[] => [...routes.keys(), ...domains.keys()];

/** The same patterns as wrangler's file has them. */
export const written = (patterns: readonly string[]): (string | { pattern: string; custom_domain: true })[] =>
  patterns.map((pattern) => (pattern.includes("/") ? pattern : { pattern, custom_domain: true }));
