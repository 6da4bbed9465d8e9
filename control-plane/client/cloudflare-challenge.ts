// How the tools and the published client recognize a challenge of Cloudflare, and what they advise. Only a browser
// passes one, so neither a token nor another address helps. The sources are Cloudflare's documents "Detect a Challenge
// Page response" and "Bot Fight Mode".

/** Whether a response is a challenge. `header` returns a header by its name in lower case. */
export const isChallenge = (header: (name: string) => string | undefined): boolean =>
  header("cf-mitigated") === "challenge";

/** Advice for the zone's owner on a challenge, without a final full stop. */
export const CHALLENGE_ADVICE =
  "The zone's Security Events name the cause. Bot Fight Mode cannot be skipped for one host: allow this machine's address with an IP Access rule, or turn it off. For Super Bot Fight Mode or a WAF rule, add a custom rule with the action Skip";

/** Advice for a challenge on workers.dev, without a final full stop. */
export const WORKERS_DEV_CHALLENGE_ADVICE =
  "No setting of yours turns that off on workers.dev. Use a browser, or try again later or from another network";

/** Whether a URL is on workers.dev, as a trial deployment is. The user's zone settings do not apply there. */
export const isOnWorkersDev = (url: string): boolean => /^https?:\/\/[^/?#]+\.workers\.dev\.?(?:[:/?#]|$)/i.test(url);

/** What helps against a challenge at this URL, without a final full stop. */
export const challengeAdvice = (url: string): string =>
  isOnWorkersDev(url) ? WORKERS_DEV_CHALLENGE_ADVICE : CHALLENGE_ADVICE;
