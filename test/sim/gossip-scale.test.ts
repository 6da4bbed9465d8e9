// With any number of hubs, every one gets a purge within a stated multiple of the rounds that theory predicts, and
// without more messages. `npm run gossip` prints the same as a table for up to 1,000 hubs. Seeds are fixed, so results
// are repeatable.

import { describe, expect, test } from "vitest";
import { spread, theoryRounds } from "./gossip-rounds.ts";

const SEEDS = [1, 2, 3];
/**
 * The allowed multiple of the theoretical rounds: with few hubs all are notified at once, so a lost message waits for a
 * repair, 10 to 20 rounds.
 */
const FEW = 8;
const MANY = 3;

describe.each([9, 16, 17])("%i hubs, which notify all others at once", (hubs) => {
  test("all have the purge after one round without losses", () => {
    expect(spread({ hubs, loss: 0, seed: 1 })).toMatchObject({ reached: hubs, rounds: 1 });
  });

  test.each([0.1, 0.3])("all have the purge within eight times the theoretical rounds at a loss of %f", (loss) => {
    for (const seed of SEEDS) {
      const { reached, rounds } = spread({ hubs, loss, seed });
      expect([seed, reached]).toEqual([seed, hubs]);
      expect(rounds).toBeLessThanOrEqual(FEW * theoryRounds(hubs));
    }
  });
});

describe.each([18, 64, 200])("%i hubs, which notify a few that forward it", (hubs) => {
  test.each([0, 0.1, 0.3])("all have the purge within three times the theoretical rounds at a loss of %f", (loss) => {
    for (const seed of SEEDS) {
      const { reached, rounds, messages } = spread({ hubs, loss, seed, until: "known" });
      expect([seed, reached]).toEqual([seed, hubs]);
      expect(rounds).toBeLessThanOrEqual(MANY * theoryRounds(hubs));
      // In theory, every informed hub notifies another one in every round. Responses count as messages, too.
      expect(messages / hubs).toBeLessThanOrEqual(2 * theoryRounds(hubs));
    }
  });
});

test("without repairs some hub never gets the purge, so the tests above can fail", () => {
  expect(spread({ hubs: 200, loss: 0.1, seed: 1, repairs: "off" }).reached).toBeLessThan(200);
  expect(spread({ hubs: 9, loss: 0.3, seed: 1, repairs: "off" }).reached).toBeLessThan(9);
});

test("hubs that report which others are up to date need far fewer messages than hubs that must each hear all others", () => {
  const hubs = 64;
  const told = spread({ hubs, loss: 0.1, seed: 1 });
  const unreported = spread({ hubs, loss: 0.1, seed: 1, holders: "not-reported" });
  expect(told.reached).toBe(hubs);
  expect(told.messagesToRest).toBeLessThan(unreported.messagesToRest / 2);
});
