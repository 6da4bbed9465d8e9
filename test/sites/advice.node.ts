// One round of advice, by an owner who does what `meridian top` prints and reads no price. The routes are pasted, and the
// steps for the origin are returned as data. A step that this owner cannot carry out fails the test.

import { vi } from "vitest";
import type { Advice, AdviceStep } from "../../config/runtime/explain/advice-schema.ts";
import type { TopsResponse } from "../../control-plane/api/observe/top.ts";
import { followed, printed } from "../edge/advice/owner.ts";
import { type Meridian, meridianWith, settingsOf } from "./meridian.node.ts";

/** Steps that change a route, list the paths, warn of live data, offer a hook, or say how pages become new. */
const NOT_FOR_THE_ORIGIN =
  / the route \S+:$|^The paths are:$|^Change only these |^First add the route |may be live data|fetchOrigin hook|makes? (?:them|it) new/;

/** What the origin is told to change in its responses for these paths. `new` visitors have no session cookie. */
interface OriginChange {
  readonly paths: readonly string[];
  readonly visitors: "all" | "guests" | "new";
  readonly headers: readonly string[];
  readonly dropsCookies: boolean;
}

/** Stops the CDN, and starts an empty one at its address with the advised routes. */
export async function followAdvice(
  before: Meridian,
  regions?: string,
): Promise<{ readonly cdn: Meridian; readonly changes: readonly OriginChange[] }> {
  const advice = await adviceOf(before);
  console.log(printed(advice) || "No advice.");
  const changes = advice
    .filter(({ kind }) => kind !== "check")
    .flatMap(({ paths, steps }) =>
      steps.filter(({ text }) => !NOT_FOR_THE_ORIGIN.test(text)).map((step) => changeOf(step, paths)),
    );
  const settings = await settingsOf(before.configuration);
  const routes = followed(settings.routes, printed(advice));
  await before.stop();
  const port = Number(new URL(before.url).port);
  return {
    cdn: await meridianWith(`export default ${JSON.stringify({ ...settings, routes })};`, port, regions),
    changes,
  };
}

/** Counts reach the meter in batches. Once it lists a later request, it has all earlier ones. */
async function adviceOf(cdn: Meridian): Promise<readonly Advice[]> {
  const marker = "/after-the-visits";
  const top = async (): Promise<TopsResponse> => JSON.parse(await cdn.command("top", "--json"));
  const isCounted = async (): Promise<boolean> => {
    await (await fetch(cdn.url + marker)).arrayBuffer();
    return (await top()).urls.some(({ name }) => name.endsWith(marker));
  };
  await vi.waitUntil(isCounted, { interval: 2_000, timeout: 120_000 });
  return (await top()).advice ?? [];
}

function changeOf({ text, lines }: AdviceStep, paths: readonly string[]): OriginChange {
  const dropsCookies = text.includes("without Set-Cookie");
  const addsHeaders = lines.length > 0 && lines.every((line) => /^[A-Z][\w-]+: /.test(line));
  if (!dropsCookies && !addsHeaders) throw new Error(`the test cannot follow this step: ${text}`);
  const visitors = text.includes("who have no such cookie")
    ? "new"
    : text.includes("who are not logged in")
      ? "guests"
      : "all";
  return { paths, visitors, headers: lines, dropsCookies };
}
