// `npm run bench -- hedging`: whether a second request to an origin would help when the first one takes long. It is
// sent after the 95th percentile of the latency, for at most 2 % of all requests, and the quicker response counts.
// Meridian does not do this: a few pages that are always slow use up the budget, and a busy origin gets more to do.
// Simulated latencies: most responses take about 50 ms, and one in a hundred stalls for a second more, whatever the
// page.

import Table from "cli-table3";
import { RetryBudget } from "../../origin/origin.ts";
import { quantile } from "./ratios.ts";

const REQUESTS = 200_000;
const STALLED = 0.01;
const STALL_MILLIS = 1_000;
const BUDGET = 0.02;

let state = 7;
const random = (): number => {
  state = (state * 16_807) % 2_147_483_647;
  return state / 2_147_483_647;
};
const normal = (): number => Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random());

/** The latency of one attempt. A slow page is slow each time. */
const attempt = (isSlowPage: boolean): number =>
  50 * Math.exp(0.5 * normal()) + (isSlowPage || random() < STALLED ? STALL_MILLIS : 0);

function simulate(slowPages: number) {
  const pages = Array.from({ length: REQUESTS }, () => random() < slowPages);
  const alone = pages.map(attempt);
  const after = quantile(alone, 0.95);
  const budget = new RetryBudget(BUDGET);
  let sentTwice = 0;
  const hedged = pages.map((isSlowPage, index) => {
    const first = alone[index] as number;
    budget.earn();
    if (first <= after || budget.spend() === "exhausted") return first;
    sentTwice += 1;
    return Math.min(first, after + attempt(isSlowPage));
  });
  return { alone, hedged, sentTwice };
}

const head = ["slow pages", "median", "99 of 100", "995 of 1,000", "999 of 1,000", "sent twice"];
const table = new Table({ head, style: { head: [], border: [] } });
for (const slowPages of [0, 0.02, 0.05]) {
  const { alone, hedged, sentTwice } = simulate(slowPages);
  const both = (share: number): string =>
    `${quantile(hedged, share).toFixed(0)} ms (${quantile(alone, share).toFixed(0)} ms)`;
  table.push([
    `${slowPages * 100} %`,
    ...[0.5, 0.99, 0.995, 0.999].map(both),
    `${((100 * sentTwice) / REQUESTS).toFixed(1)} %`,
  ]);
}
console.log(table.toString());
console.log("In parentheses: without a second request.");
