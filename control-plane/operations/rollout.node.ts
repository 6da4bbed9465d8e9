// Decides whether `config apply` tries a version first, if the user has not said so. A trial without visitors waits for
// three minutes and fails. If the API does not answer a question, the trial takes place.

import { setTimeout as sleep } from "node:timers/promises";
import { ROUTES } from "../api/routes.ts";
import type { ApiClient } from "./client.node.ts";
import { differences } from "./config-differences.ts";
import type { WrittenSettings } from "./written-settings.ts";

/** Longer than a local run's counts are behind. */
const COUNT_MILLIS = 3_000;

/** Whether the version has these settings. */
export async function hasSettings(client: ApiClient, id: string, settings: WrittenSettings): Promise<boolean> {
  const version = await client.ask(ROUTES.version, { parameters: { id } });
  return version.kind === "answer" && differences(version.value, settings).length === 0;
}

/** Why these settings need no trial; undefined if they do. */
export async function whyNoTrial(client: ApiClient, settings: WrittenSettings): Promise<string | undefined> {
  const [state, health] = await Promise.all([client.ask(ROUTES.config, {}), client.ask(ROUTES.health, {})]);
  if (state.kind === "answer" && (await hasSettings(client, state.value.version, settings)))
    return "these routes and origins are in force already";
  const isLocal = health.kind === "answer" && health.value.mode === "local";
  return isLocal && !(await hasVisitors(client)) ? "this local run has no visitors" : undefined;
}

/** Whether requests keep coming. The first rise of the count may be from before the command, so there must be two. */
async function hasVisitors(client: ApiClient): Promise<boolean> {
  let before = 0;
  for (const pause of [0, COUNT_MILLIS, COUNT_MILLIS]) {
    await sleep(pause);
    const stats = await client.ask(ROUTES.stats, {});
    if (stats.kind === "failed") return true;
    if (stats.value.total.requests <= before) return false;
    before = stats.value.total.requests;
  }
  return true;
}
