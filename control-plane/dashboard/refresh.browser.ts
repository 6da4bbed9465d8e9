// Reads what the page shows: regularly while the page is visible (refresh-mode.ts), and when the address changes. Only
// one refresh runs at a time, so a slow API is not queried faster than it responds. Each call has its own result: only
// the list of regions, which every token of a session may read, decides whether the connection is lost.
// While a URL's dialog is open, each refresh also runs `explain`. That nearly doubles the calls to Durable Objects.

import { NAVIGATION_LINES } from "../../config/runtime/http/browser-headers.ts";
import { epochMillis } from "../../config/runtime/units.ts";
import { parseDot } from "../purge/vector.ts";
import { queryOf } from "./api-client.browser.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";
import type { PageResult, Purge, ViewResponses } from "./model.ts";
import { openReceiptOf } from "./receipt.ts";
import { refreshPause } from "./refresh-mode.ts";
import type { PageSession } from "./session.browser.ts";
import type { PagedList } from "./state.ts";
import { VIEWS } from "./views.ts";

const PURGES = `purges?limit=${DASHBOARD_LIMITS.dashboardPurges}&brief=true`;

/** Returns the function that refreshes at once, and from then on regularly. `onCurrent` follows each success. */
export function refresher(session: PageSession, onCurrent: () => void): () => Promise<void> {
  let timer: number | undefined;
  let running: Promise<unknown> | undefined;
  return async function refresh(): Promise<void> {
    // Waits for a running refresh and starts another, because its data may predate the user's last action.
    await running;
    clearTimeout(timer);
    if (running || session.signal.aborted || document.hidden) return void (await running);
    running = Promise.all([loadAll(session), explainOpened(session)]).finally(() => {
      running = undefined;
    });
    await running;
    const { connection, refreshMode, regions } = session.state();
    if (connection.kind === "current") onCurrent();
    timer = setTimeout(refresh, refreshPause(refreshMode.kind, regions?.length));
  };
}

async function loadAll(session: PageSession): Promise<void> {
  const { api, dispatch } = session;
  const [list, stats, purges, responses] = await Promise.all([
    api.call("regions", "regions"),
    api.call("stats", "stats"),
    api.call("purges", PURGES),
    loadView(session),
  ]);
  const now = epochMillis(Date.now());
  if (list.kind === "problem") return dispatch({ kind: "lost", at: now, problem: list.problem, responses });
  dispatch({ kind: "responded", responses });
  const lacksStats = stats.kind === "problem" && stats.problem.code !== "host-not-allowed";
  dispatch({
    kind: "refreshed",
    receivedAt: now,
    list: list.value,
    sample: stats.kind === "value" ? stats.value : undefined,
    ...(purges.kind === "value" && { purges: purges.value.purges, cursor: purges.value.cursor }),
    failedCalls: {
      ...(lacksStats && { stats: stats.problem }),
      ...(purges.kind === "problem" && { purges: purges.problem }),
    },
  });
}

/** Fetches the site's traffic, and the data that only the open view needs. */
async function loadView({ api, state }: PageSession): Promise<ViewResponses> {
  const { address, choices } = state();
  const responses = (["traffic", ...VIEWS[address.view].calls] as const).map(async (name) => [
    name,
    await api.call(name, name === "traffic" ? `traffic?hours=${choices.hours}` : name),
  ]);
  return Object.fromEntries(await Promise.all(responses));
}

/** Fetches the older page of a list, if the address names one. It is read once, and not at each refresh. */
export async function loadOlder({ api, state, dispatch }: PageSession, list: PagedList): Promise<void> {
  const cursor = state().choices[list];
  if (cursor === "") return dispatch({ kind: "paged", older: { [list]: undefined } });
  const query = queryOf({ cursor });
  const older =
    list === "purges"
      ? { purges: await api.call("purges", `${PURGES}&${query}`) }
      : { audit: await api.call("audit", `audit?${query}`) };
  if (state().choices[list] === cursor) dispatch({ kind: "paged", older });
}

/** Fetches the explanation of the URL in the dialog, with what each region has stored for a browser's request. */
export async function explainOpened({ api, state, dispatch }: PageSession): Promise<void> {
  const { address: of } = state();
  if (of.url === undefined) return;
  const { from = "" } = of;
  const query = queryOf({
    url: of.url.replace(/\?$/, ""),
    from,
    live: "true",
    fields: NAVIGATION_LINES.join("\n"),
  });
  dispatch({ kind: "learned", of, opened: { explanation: await api.call("explain", `explain?${query}`) } });
}

/** Fetches the full receipt of the purge `id`. */
export async function fetchReceipt({ api }: PageSession, id: string): Promise<PageResult<Purge>> {
  // The id comes from a link and can be any text. An id such as `..` would reach another API route.
  if (parseDot(id) === undefined)
    return { kind: "problem", problem: { status: 404, title: "No such purge", errors: [] } };
  return api.call("receipt", `purges/${id}`);
}

/** Fetches the receipt or the request that the page's address names, if any. */
export async function readOpened(session: PageSession): Promise<void> {
  const { address: of } = session.state();
  const request = of.request && (await session.api.call("request", `requests/${of.request}`));
  if (request) session.dispatch({ kind: "learned", of, opened: { request } });
  if (of.receipt === undefined) return;
  const receipt = openReceiptOf(await fetchReceipt(session, of.receipt));
  session.dispatch({ kind: "learned", of, opened: { receipt } });
}
