// The GitHub Action's script: purges, waits, then warms what is newer than the purge. The runner passes the inputs of
// `action.yml` as variables (`INPUT_TAGS`) and reads outputs from a file. A purge that is not complete in time fails
// the step; a URL that cannot be warmed is a warning, since visitors still get it from the origin.

import { randomUUID } from "node:crypto";
import { appendFileSync } from "node:fs";
import { MeridianClient, MeridianError, type Receipt } from "../client.web.ts";

const input = (name: string): string => (process.env[`INPUT_${name.toUpperCase()}`] ?? "").trim();
const lines = (name: string): readonly string[] =>
  input(name)
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");

/** Shows an annotation. A line break would end the command, so it is escaped. */
const annotate = (level: "error" | "warning", text: string): void =>
  console.log(`::${level}::${text.replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A")}`);

function output(name: string, value: string | number): void {
  console.log(`${name}: ${value}`);
  const file = process.env.GITHUB_OUTPUT;
  if (file) appendFileSync(file, `${name}=${value}\n`);
}

async function deploy(): Promise<void> {
  const names = { clientId: "access-client-id", clientSecret: "access-client-secret" };
  const access = { clientId: input(names.clientId), clientSecret: input(names.clientSecret), names };
  const client = new MeridianClient({ api: input("api"), token: input("token"), access });
  const receipt = await purge(client);
  const [urls, sitemap] = [lines("prefetch"), input("sitemap") || undefined];
  if (urls.length === 0 && sitemap === undefined) return;
  const { warm, failures } = await client.prefetch({ urls, sitemap, after: receipt?.id });
  output("warm", warm);
  for (const { url, detail } of failures) annotate("warning", `${url} was not warmed: ${detail}`);
}

/** Undefined if nothing is listed: a step that lists what a commit changed may find nothing. */
async function purge(client: MeridianClient): Promise<Receipt | undefined> {
  const scopes = { urls: lines("urls"), prefixes: lines("prefixes"), tags: lines("tags") };
  if (Object.values(scopes).every(({ length }) => length === 0)) {
    annotate("warning", "Nothing was purged: urls, prefixes and tags are empty");
    return undefined;
  }
  const request = {
    ...scopes,
    reason: input("reason") || undefined,
    // The API refuses other values, and says which there are.
    wait: (input("wait") || "complete") as "complete",
    timeoutSeconds: Number(input("timeout-seconds") || 60),
    idempotencyKey: randomUUID(),
  };
  const receipt = await client.purge(request).catch((error) => {
    const waitsForEdges = error instanceof MeridianError && error.receipt?.edgeLeasesUntil !== undefined;
    if (waitsForEdges && input("timeout-seconds") === "") return client.purge(request);
    throw error;
  });
  output("receipt", receipt.id);
  output("state", receipt.state);
  for (const { detail } of receipt.warnings ?? []) annotate("warning", detail);
  return receipt;
}

try {
  await deploy();
} catch (error) {
  annotate("error", error instanceof MeridianError ? error.message : String(error));
  process.exitCode = 1;
}
