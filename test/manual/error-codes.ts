// Finds the errors that the source can send to a visitor, as `STATUS code`, by the forms in which they are written.

import { PURGE_NOT_HERE } from "../../config/runtime/http/purge-methods.ts";
import { originFailed } from "../../edge/tier/failures.ts";
import { FAILURES, type OriginError, originFailure } from "../../origin/failure.ts";
import { type SourceFile, withoutComments } from "../tidy/source-tree.ts";

const DOOR = "control-plane/local/door/door.node.ts";

/** `refused(404, "no-route", …)`, and `400: ["bad-request", …]` and `problemOf(name, 503, detail, "…")` of the door. */
const WITH_STATUS = [
  /\b(?:refused?|failure)\(\s*(\d{3}),\s*["`]([^"`]+)["`]/g,
  /\bstatus: (\d{3}),\s*code: "([^"]+)"/g,
  /^ +(\d{3}): \["([^"]+)"/gm,
  /\bproblemOf\(name, (\d{3}), \w+, "([^"]+)"/g,
];

/** Signatures and access lists name only a code, and their caller responds with 403. */
const FORBIDDEN = /\b(?:refused|denied)\(\s*"([^"]+)"/g;

/** The errors that these files write out. */
export const errorsIn = (files: readonly SourceFile[]): string[] =>
  files
    .filter(({ path }) => path.startsWith("edge/") || path === DOOR)
    .flatMap(({ text }) => {
      const source = withoutComments(text)
        .replaceAll("PURGE_NOT_HERE", `"${PURGE_NOT_HERE}"`)
        .replaceAll(/\$\{status\}/g, "STATUS");
      return [
        ...WITH_STATUS.flatMap((form) => [...source.matchAll(form)].map(([, status, code]) => `${status} ${code}`)),
        ...[...source.matchAll(FORBIDDEN)].map(([, code]) => `403 ${code}`),
      ];
    });

/** The errors whose codes are made from the failures of origin requests. */
export const originErrors = (): string[] =>
  (Object.keys(FAILURES) as OriginError[])
    .map((error) => originFailed(originFailure(error), "shop"))
    .map(({ status, code }) => `${status} ${code}`);
