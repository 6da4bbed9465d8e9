// Formats requests as they happen: one aligned line each, with what is read first on the left and what has no fixed
// length on the right.

import { millis } from "../../../config/units.ts";
import type { TailEvent } from "../../api/observe/tail.ts";
import type { Terminal } from "../terminal.node.ts";
import { formatCount, formatDuration } from "./measures.ts";

type ShownRequest = Extract<TailEvent, { readonly kind: "request" }>;

/** A line for people; undefined if there is nothing to say. */
export function tailText(event: TailEvent, { colours }: Pick<Terminal, "colours">): string | undefined {
  switch (event.kind) {
    case "request":
      return requestText(event, colours);
    case "omitted": {
      const { region, omitted, shown } = event;
      const share = ((100 * shown) / (omitted + shown)).toPrecision(2);
      return colours.yellow(
        `${region}: ${formatCount(omitted)} more requests are not shown (sample: ${Number(share)} %)`,
      );
    }
    case "region":
      return colours.yellow(
        event.state === "silent"
          ? `${event.region} does not answer: its requests are not shown`
          : `${event.region} answers again`,
      );
    case "listening":
      return event.silent.length === 0
        ? undefined
        : colours.yellow(`${event.silent.join(", ")} does not answer: its requests are not shown`);
    case "quiet":
    case "ended":
      return undefined;
  }
}

function requestText(request: ShownRequest, colours: Terminal["colours"]): string {
  const { at, region, status, outcome, tookMillis, method, host, path, client, country, cause } = request;
  const code = status >= 500 ? colours.red(`${status}`) : status >= 400 ? colours.yellow(`${status}`) : `${status}`;
  const isStored = ["hit", "stale", "revalidated"].includes(outcome);
  return [
    colours.dim(at.slice(11, 23)),
    region.padEnd(4),
    code,
    isStored ? colours.green(outcome.padEnd(11)) : outcome.padEnd(11),
    formatDuration(millis(tookMillis)).padStart(7),
    method.padEnd(4),
    `${host}${path}`,
    colours.dim([client, country].filter((part) => part !== undefined).join(" ")),
    cause ?? "",
  ]
    .join("  ")
    .trimEnd();
}
