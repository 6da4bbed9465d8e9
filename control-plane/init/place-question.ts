// Asks a person where the origin runs. Only an answer confirms a proposal: at the end of the input, the place stays
// unknown.

import { REGION_IDS } from "../../config/runtime/geo/regions.ts";
import { type PlaceChoice, parsePlace, placeText, regionText } from "./place.ts";
import type { PlaceProposal } from "./place-proposal.ts";

/** The person at the terminal. */
export interface Dialogue {
  readonly say: (line: string) => void;
  /** Resolves with the next line, or with undefined at the end of the input. */
  readonly ask: (prompt: string) => Promise<string | undefined>;
}

const DOES_NOT_KNOW = /^(?:\?|unknown|(?:i )?don'?t know)$/i;

/** Asks the user where the origin runs, until the answer is a valid place or "don't know". */
export async function askForPlace(proposal: PlaceProposal, { say, ask }: Dialogue): Promise<PlaceChoice> {
  const isProposed = proposal.kind === "guessed";
  say("Where does the site's server run in production? Every miss goes through the region nearest to it.");
  const regions = REGION_IDS.map(regionText);
  for (let at = 0; at < regions.length; at += 4) say(`  ${regions.slice(at, at + 4).join(", ")}`);
  if (isProposed) say(`${placeText(proposal.place)} is a guess: ${proposal.basis}.`);
  const prompt = `A region, a city, latitude,longitude, or ? if you do not know [${isProposed ? placeText(proposal.place) : "?"}]: `;
  for (;;) {
    const answer = (await ask(prompt))?.trim();
    if (answer === "" && isProposed) return { kind: "given", place: proposal.place };
    if (!answer || DOES_NOT_KNOW.test(answer)) return { kind: "unknown", reason: "no place was given" };
    const place = parsePlace(answer);
    if (place !== undefined) return { kind: "given", place };
    say(
      `"${answer}" is neither a region nor a known city. Give the nearest of the list, or coordinates such as 50.1,8.7.`,
    );
  }
}
