// Signing in: where the token comes from, where it is kept, and its one check. A session lasts from then until signing
// out. Invariant: a response that arrives after its session has ended changes nothing.

import { type ControlApi, controlApi } from "./api-client.browser.ts";
import type { PageProblem } from "./model.ts";
import type { Action, PageState } from "./state.ts";
import { explain } from "./view/problem.browser.ts";

/** What the page's effects have during one session. */
export interface PageSession {
  readonly api: ControlApi;
  /** Aborts when the session ends. */
  readonly signal: AbortSignal;
  state(): PageState;
  dispatch(action: Action): void;
}

/** The API token's key in this tab's session storage, which other tabs and later visits cannot read. */
const KEY = "meridian-token";

export const storedToken = (): string | undefined => sessionStorage.getItem(KEY) ?? undefined;
export const forgetToken = (): void => sessionStorage.removeItem(KEY);

/**
 * Returns the token in the URL's fragment, if any, and removes it from the address bar and the history. Browsers never
 * send a fragment to a server.
 */
export function takeLinkedToken(): string | undefined {
  const token = tokenInLink(location.hash);
  if (token !== undefined) history.replaceState(null, "", location.pathname + location.search);
  return token;
}

/** The token in a link that `meridian up` prints. */
export const tokenInLink = (link: string): string | undefined =>
  new URLSearchParams(link.split("#")[1]).get("token") || undefined;

/**
 * Checks `token`, or without one the cookie of Cloudflare Access, and signs in or out. `signOut` is also called if the
 * API refuses the token later. Returns the session if it has begun.
 */
export async function openSession(
  token: string | undefined,
  page: Omit<PageSession, "api">,
  signOut: (message?: string) => void,
): Promise<PageSession | undefined> {
  const { signal, state } = page;
  const dispatch = (action: Action) => void (signal.aborted || page.dispatch(action));
  const refuse = (message?: string) => void (signal.aborted || signOut(message));
  // A browser refuses to send other characters in a header, which would look like an API that does not respond.
  if (token !== undefined && !/^[ -~]+$/.test(token))
    return refuse("This is not a whole token: it has a character such as “…”. Copy it again.");
  if (token !== undefined) sessionStorage.setItem(KEY, token);
  dispatch({ kind: "checking" });
  const api = controlApi(token, (problem) => {
    const isExpected = token === undefined && problem.status === 401 && state().session.kind === "checking";
    refuse(isExpected ? undefined : refusalText(problem));
  });
  const list = await api.call("regions", "regions");
  // An outage says nothing about a token, so the page opens and shows the outage. Without a token it cannot open.
  if (list.kind === "problem" && token === undefined) refuse(explain(list.problem));
  const caller = list.kind === "value" ? list.value.caller : undefined;
  dispatch({ kind: "signed-in", by: token === undefined ? "access" : "token", caller });
  return signal.aborted ? undefined : { api, signal, state, dispatch };
}

const refusalText = (problem: PageProblem): string =>
  problem.status === 401 ? explain(problem) : "The dashboard needs the scope read, which this token lacks.";
