// Replays a log for the origin's load, and prints it beside the load without a CDN and behind the model of nginx.
// Every request of the log counts, from an empty cache, and none is added.

import Table from "cli-table3";
import type { Logged } from "./access-log.node.ts";
import { behindNginx, withoutCdn } from "./baselines.ts";
import type { Verdict } from "./deployment.node.ts";
import { type Load, LoggedSite } from "./logged-site.ts";
import { behindMeridian } from "./replay.node.ts";

/** The lifetime of responses, and the pause after which a shard loses its isolate (by default, never). */
export interface LoadOptions {
  readonly ttlSeconds: number;
  readonly idleSeconds: number | undefined;
}

/** A percentage with one decimal, or a dash if the whole is 0. */
export const per100 = (part: number, whole: number): string => (whole === 0 ? "-" : ((100 * part) / whole).toFixed(1));

/** Resolves with the verdict on Meridian's responses. */
export async function reportLoad(
  logged: readonly Logged[],
  { ttlSeconds, idleSeconds }: LoadOptions,
): Promise<Verdict> {
  const site = new LoggedSite(logged, ttlSeconds);
  const direct = withoutCdn(site);
  const meridian = await behindMeridian(site, idleSeconds);
  const table = new Table({
    head: [`lifetime ${ttlSeconds} s`, "origin requests", "for 100", "origin bytes", "for 100"],
    colAligns: ["left", "right", "right", "right", "right"],
    style: { head: [], border: [] },
  });
  const rows: Record<string, Load> = { "no CDN": direct, "nginx (model)": behindNginx(site), Meridian: meridian.load };
  for (const [title, { requests, bytes }] of Object.entries(rows)) {
    table.push([title, requests, per100(requests, direct.requests), bytes, per100(bytes, direct.bytes)]);
  }
  console.log(table.toString());
  return meridian;
}
