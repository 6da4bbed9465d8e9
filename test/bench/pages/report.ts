// One row of `npm run bench -- pages` as text: no CDN, the ordinary CDN and Meridian, and then Meridian's figures as
// multiples of the ordinary CDN's. Every figure gets its multiple, whether Meridian wins or loses.

import Table from "cli-table3";
import type { Comparison, Outcome, Row } from "./rows.node.ts";

const COLUMNS = ["mean", "median", "p95", "originRequests"] as const;

/** A heading and a table. */
export function reportOf({ name, description, origin }: Row, { direct, ordinary, meridian }: Comparison): string {
  const table = new Table({
    head: [`page views: ${direct.count}`, "mean ms", "median ms", "p95 ms", "origin requests"],
    colAligns: ["left", "right", "right", "right", "right"],
    style: { head: [], border: [], compact: true },
  });
  const cellsOf = (outcome: Outcome): string[] => COLUMNS.map((column) => outcome[column].toFixed(0));
  table.push(
    ["no CDN", ...cellsOf(direct)],
    ["ordinary CDN (model)", ...cellsOf(ordinary)],
    ["Meridian", ...cellsOf(meridian)],
    ["to the ordinary CDN", ...COLUMNS.map((column) => (meridian[column] / ordinary[column]).toFixed(2))],
  );
  return `${name}: ${description}. The origin is at ${origin.at}, and takes ${origin.pageMillis} ms for a page.\n${table}`;
}
