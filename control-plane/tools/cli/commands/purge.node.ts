// `meridian purge`: invalidates cached responses by URL, prefix, tag, host or everything. It reads options, calls the
// API and prints the receipt. Exit 3: the state given by --wait was not reached everywhere.

import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { type Command, InvalidArgumentError, Option } from "commander";
import { LIMITS } from "../../../../config/limits.ts";
import { isRegionId, REGION_IDS, type RegionId } from "../../../../config/runtime/world/regions.ts";
import type { Given } from "../../../api/route.ts";
import { ROUTES } from "../../../api/routes.ts";
import { dryRunSchema, receiptSchema } from "../../../api/schemas.ts";
import type { ApiAnswer, ApiClient } from "../client.node.ts";
import { addCommonOptions, type CommonOptions, connect, fail } from "../common-options.node.ts";
import { EXIT } from "../exit-codes.ts";
import { maybeSent } from "../failure.ts";
import { CLI_LIMITS } from "../limits.ts";
import { siteUrl } from "../local-run.node.ts";
import { gatherScopes, type ScopeOptions } from "../purge/purge-scopes.ts";
import { processTerminal, type Terminal } from "../terminal.node.ts";
import { type ApiReceipt, dryRunText, receiptText } from "../text/receipt-text.node.ts";
import { wholeNumber } from "../whole-number.node.ts";
import { registerReceipts } from "./purge-receipts.node.ts";

interface PurgeOptions extends CommonOptions, ScopeOptions {
  readonly file?: string;
  readonly soft?: boolean;
  readonly reason?: string;
  readonly wait: "accepted" | "applied" | "complete";
  readonly timeout?: number;
  readonly idempotencyKey?: string;
  readonly dryRun?: boolean;
  readonly via?: RegionId;
  readonly settle?: number;
  readonly notEtag?: readonly string[];
  readonly modifiedSince?: string;
  /** A guess for `--everything`. */
  readonly all?: boolean;
}

type PurgeRequestBody = Given<typeof ROUTES.purge>["body"];

/** Adds `purge` with its subcommands. */
export function register(program: Command, terminal: Terminal = processTerminal()): void {
  const purge = program
    .command("purge")
    .description("invalidate cached responses in every region")
    .enablePositionalOptions()
    .argument("[urls...]", "URLs as clients use them; //host/path is for both schemes, /path is for the local run")
    .option("--url <url...>", "the same")
    .option("--prefix <url...>", "all URLs at and below this one")
    .option("--tag <tag...>", "all responses that the origin tagged with it, as in Surrogate-Key: product-7")
    .option("--host <host...>", "all URLs of a host; *.example.com for its subdomains")
    .option("--everything", "all entries of all hosts")
    .addOption(new Option("--all").hideHelp())
    .option(
      "--file <file>",
      "a list of scopes, one per line: URLs, or prefix:, tag:, host: and a value (- is standard input)",
    )
    .option(
      "--soft",
      "mark responses stale instead of invalidating them: they are refreshed in the background or revalidated first",
    )
    .option("--reason <text>", "why, for the log")
    .addOption(
      new Option("--wait <state>", "the state to wait for")
        .choices(["accepted", "applied", "complete"])
        .default("applied"),
    )
    .option(
      "--timeout <seconds>",
      `longest time to wait (default: ${CLI_LIMITS.purgeWaitSeconds}, and longer while the purge waits for edgeLeaseSeconds)`,
      wholeNumber(0, LIMITS.purgeWaitSeconds),
    )
    .option("--idempotency-key <key>", "repeated requests with the same key are one purge")
    .option("--dry-run", "show which entries would be invalidated, without purging")
    .option(
      "--settle <seconds>",
      "for this long after the purge the origin may serve old content: forward its responses without storing them",
      wholeNumber(1, LIMITS.purgeSettleSeconds),
    )
    .option("--not-etag <etag...>", "with --settle: store responses whose ETag is none of these old ones")
    .option("--modified-since <date>", "with --settle: store responses last modified at this time or later")
    .option("--via <region>", "the region whose hub accepts it", region)
    .addHelpText(
      "after",
      `
Examples:
  npx meridian purge /products/7
  npx meridian purge https://shop.example/a https://shop.example/b
  npx meridian purge --tag release-7 --reason "new release" --wait complete
  npx meridian purge --prefix https://shop.example/blog --soft
  npx meridian purge --tag product-7 --settle 30 --not-etag v41
  git diff --name-only HEAD~1 | sed 's|^|https://shop.example/|' | npx meridian purge --file -

Exit codes: 0 done, 1 failed, 2 bad usage, 3 accepted, but not in the state that was waited for.`,
    )
    .action((urls: string[], _options: unknown, command: Command) => ask(urls, command, terminal));
  addCommonOptions(purge);
  registerReceipts(purge, terminal);
}

async function ask(urls: readonly string[], command: Command, terminal: Terminal): Promise<void> {
  const options = command.optsWithGlobals<PurgeOptions>();
  const word = urls.find((url) => !url.includes("/"));
  if (options.all || word === "all" || word === "everything") {
    command.error("error: to purge all entries of all hosts, use --everything");
  }
  if (word !== undefined) {
    const names = command.commands.map((each) => each.name()).join(", ");
    command.error(
      `error: '${word}' is neither a URL nor a command of purge (${names})\n` +
        `For a path, write /${word}. For a tag, write --tag ${word}`,
    );
  }
  const list = await readList(command, options.file, terminal);
  const gathered = gatherScopes({ ...options, url: [...urls, ...(options.url ?? [])] }, list);
  if (gathered.kind === "invalid") return command.error(`error: ${gathered.detail}`);
  const client = connect(command, options, terminal);
  const whole = (url: string): string => siteUrl(url, client.api, terminal.folder);
  const { scopes } = gathered;
  const body = {
    ...scopes,
    urls: scopes.urls.map(whole),
    prefixes: scopes.prefixes.map(whole),
    soft: options.soft === true,
    // A reason is one line; a message of several lines, as from a commit, is joined.
    reason: options.reason?.trim().replaceAll(/\s+/g, " "),
    ...settleFields(options),
  };
  const query = { via: options.via };
  try {
    if (options.dryRun) {
      const given = { query, body: { ...body, dryRun: true } };
      const answer = await client.ask(ROUTES.purge, given, { as: dryRunSchema });
      if (answer.kind === "failed") return fail(answer.failure, options, terminal);
      terminal.out(options.json ? JSON.stringify(answer.value) : dryRunText(answer.value, terminal));
      warn(answer.value, terminal);
      return terminal.exit(answer.value.missing.length > 0 ? EXIT.partial : EXIT.done);
    }
    const key = options.idempotencyKey ?? `cli-${randomUUID()}`;
    const full = { ...body, idempotencyKey: key, wait: options.wait };
    const waitFor = (timeoutSeconds: number) =>
      askTwice(client, { query, body: { ...full, timeoutSeconds } }, timeoutSeconds);
    let answer = await waitFor(options.timeout ?? CLI_LIMITS.purgeWaitSeconds);
    const edgesUntil = answer.kind !== "failed" && answer.status !== 200 ? answer.value.edgeLeasesUntil : undefined;
    if (edgesUntil !== undefined && options.timeout === undefined) {
      terminal.err(`A route sets edgeLeaseSeconds: waiting until the edges' leases expire at ${edgesUntil}.`);
      const later = await waitFor(LIMITS.purgeWaitSeconds);
      // The first receipt stays true if no other arrives.
      if (later.kind !== "failed") answer = later;
    }
    if (answer.kind === "failed") {
      fail(answer.failure, options, terminal);
      if (maybeSent(answer.failure)) {
        terminal.err(`It may have been accepted. To be sure, repeat it with: --idempotency-key ${key}`);
      }
      return;
    }
    terminal.out(options.json ? JSON.stringify(answer.value) : receiptText(answer.value, terminal));
    warn(answer.value, terminal);
    // 202: the requested state is not reached (yet).
    terminal.exit(answer.status === 200 ? EXIT.done : EXIT.partial);
  } finally {
    await client.close();
  }
}

/** Warnings go to standard error, so that a script which keeps the output still shows them. */
function warn({ warnings = [] }: Pick<ApiReceipt, "warnings">, terminal: Terminal): void {
  for (const { detail } of warnings) terminal.err(`warning: ${detail}`);
}

/** The purge's fields for an origin that lags. A tag may lack its quotes, since shells remove them. */
function settleFields({
  settle,
  notEtag,
  modifiedSince,
}: PurgeOptions): Pick<PurgeRequestBody, "settleSeconds" | "minVersion"> {
  const notEtags = notEtag?.map((tag) => (tag.endsWith('"') ? tag : `"${tag}"`));
  const isGiven = notEtags !== undefined || modifiedSince !== undefined;
  return { settleSeconds: settle, minVersion: isGiven ? { notEtags, lastModified: modifiedSince } : undefined };
}

/** Retries once if no answer came: with the same idempotency key it is the same purge. */
async function askTwice(
  client: ApiClient,
  given: Given<typeof ROUTES.purge>,
  timeoutSeconds: number,
): Promise<ApiAnswer<ApiReceipt>> {
  const timeoutMillis = timeoutSeconds * 1000 + CLI_LIMITS.cliTimeoutMillis;
  const ask = () => client.ask(ROUTES.purge, given, { as: receiptSchema, timeoutMillis });
  const first = await ask();
  return first.kind === "failed" && maybeSent(first.failure) ? ask() : first;
}

async function readList(command: Command, file: string | undefined, terminal: Terminal): Promise<string | undefined> {
  if (file === undefined) return undefined;
  let text: string;
  try {
    text = file === "-" ? await terminal.input() : await readFile(file, "utf8");
  } catch (error) {
    return command.error(`error: ${file} cannot be read: ${(error as Error).message}`);
  }
  if (text.length > CLI_LIMITS.scopeFileBytes) {
    command.error(`error: ${file} is larger than ${CLI_LIMITS.scopeFileBytes} bytes`);
  }
  return text;
}

function region(text: string): RegionId {
  if (!isRegionId(text)) throw new InvalidArgumentError(`Must be one of ${REGION_IDS.join(" ")}.`);
  return text;
}
