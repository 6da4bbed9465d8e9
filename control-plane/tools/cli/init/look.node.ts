// The requests of a look at a site: GETs without cookies, one after the other, with limits on time and size. All of
// them go to the address that the user gave, whichever `Host` they have and wherever the site redirects.

import { Agent } from "undici";
import { originAddress } from "../../local/link/origin-address.node.ts";
import type { AskSite, Seen } from "./seen.ts";

/** How long `init` waits for a response and for the rest of it, and how much of a page it reads. */
const LOOK_MILLIS = 15_000;
const LOOK_BODY_MILLIS = 5_000;
const LOOK_CHARACTERS = 500_000;

const NAVIGATION = { "user-agent": "meridian-init", accept: "text/html,*/*;q=0.8", "sec-fetch-dest": "document" };

/** Asks the server at `origin` until `signal` aborts. `bodyMillis` is the most that the rest of a response may take. */
export const askerOf =
  (origin: string, signal: AbortSignal, bodyMillis: number = LOOK_BODY_MILLIS): AskSite =>
  async (path, sent = {}): Promise<Seen> => {
    signal.throwIfAborted();
    const { tls = {} } = originAddress({ url: origin, host: sent.host });
    const agent = new Agent({ headersTimeout: LOOK_MILLIS, connect: tls });
    try {
      const answer = await agent.request({ origin, path, method: "GET", headers: { ...NAVIGATION, ...sent }, signal });
      const fields = Object.entries(answer.headers).map(([name, value]) => [name, [value].flat().join(", ")]);
      let text = "";
      let isLate = false;
      const timer = setTimeout(() => {
        isLate = true;
        answer.body.destroy();
      }, bodyMillis);
      const type = String(answer.headers["content-type"]);
      const isPage = /^text\/html/i.test(type);
      const isText = isPage || /^(?:text|application)\/(?:\w+\+)?xml/i.test(type);
      const decoder = new TextDecoder();
      try {
        for await (const piece of answer.body) {
          if (isText) text += decoder.decode(piece, { stream: true });
          if (!isText || text.length > LOOK_CHARACTERS) break;
        }
      } catch (error) {
        // The beginning of a page that never ends is enough.
        if (!isLate) throw error;
      } finally {
        clearTimeout(timer);
      }
      const start = text.slice(0, LOOK_CHARACTERS);
      const body = isPage ? { text: start } : { text: "", xml: start };
      return { path, status: answer.statusCode, fields: Object.fromEntries(fields), ...body };
    } finally {
      await agent.destroy();
    }
  };
