// Asks a person which hosts a first deployment takes. Pure. Only "yes" accepts a proposal: an empty line and the end of
// the input decline it, because it moves a site's traffic.

import type { Dialogue } from "../../init/place-question.ts";
import { hostsIn, type NoProposal } from "./host-proposal.ts";

/** What the person has decided. `unnamed`: the person gave an empty line when asked for a host. */
export type HostChoice<Proposal> = Proposal | { readonly kind: "declined" | "unnamed" };

export interface HostQuestion<Proposal> {
  /** The hosts to propose first. */
  readonly likely: readonly string[];
  /**
   * Proposes Cloudflare routes for the site's `hosts`. `routed` lists the hosts that the user entered as `host/*`, to
   * say that they have DNS records.
   */
  readonly propose: (hosts: readonly string[], routed: readonly string[]) => Promise<Proposal | NoProposal>;
  /** The prompt that asks for the site's host, when there are no routes to confirm. */
  readonly prompt: string;
}

const CONFIRM = "Write these hosts and deploy? Answer yes, no, or the site's hosts if they are others [no]: ";

/** Asks until the person accepts a proposal or gives up. */
export async function askForHosts<Proposal extends { readonly kind: "proposal"; readonly lines: readonly string[] }>(
  { likely, propose, prompt }: HostQuestion<Proposal>,
  { say, ask }: Dialogue,
): Promise<HostChoice<Proposal>> {
  const show = async (hosts: readonly string[], answer = ""): Promise<Proposal | undefined> => {
    const routed = hostsIn(answer.match(/[^\s,]+\/\*/g)?.join() ?? "") ?? [];
    const result = await propose(hosts, routed);
    for (const line of ["", ...result.lines, ""]) say(line);
    return result.kind === "proposal" ? result : undefined;
  };
  let proposal = likely.length === 0 ? undefined : await show(likely);
  for (;;) {
    const answer = (await ask(proposal === undefined ? prompt : CONFIRM))?.trim();
    if (answer === "" && proposal === undefined) return { kind: "unnamed" };
    if (!answer || /^no?$/i.test(answer)) return { kind: "declined" };
    if (proposal !== undefined && /^y(?:es)?$/i.test(answer)) return proposal;
    const hosts = hostsIn(answer);
    if (hosts === undefined) say(`"${answer}" is not a host such as www.example.com.`);
    else proposal = await show(hosts, answer);
  }
}
