// What the user can have the API do: purge, dry-run, drain, and download a receipt. A purge or drain first passes
// questions.ts. It is then done or refused, or its result is unknown; a refresh follows, which shows the present state.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { fieldsOf, sendAllowed } from "../api/list-batches.ts";
import { failedRefill } from "../client/refill-result.ts";
import type { PageControls } from "./controls.ts";
import { listsOf } from "./form-lists.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";
import type { PageResult } from "./model.ts";
import { bodyOf, type FormBody, listProblem } from "./purge-form.ts";
import { isBroad, type OpenQuestion } from "./questions.ts";
import { openReceiptOf, receiptFileName } from "./receipt.ts";
import { fetchReceipt } from "./refresh.browser.ts";
import type { PageSession } from "./session.browser.ts";
import { explain } from "./view/problem.browser.ts";

export type PageActions = Pick<PageControls, "purge" | "dryRun" | "purgeOpened" | "confirm" | "downloadReceipt">;

export function actionsOf(session: PageSession, refresh: () => Promise<void>): PageActions {
  const { state, dispatch } = session;

  async function confirm(question: OpenQuestion): Promise<void> {
    if (question.kind !== "purge") return setDrained(session, question.region, question.kind, refresh);
    await (question.source === "form" ? sendForm : sendOpened)(session, question.body);
    await refresh();
  }

  function purge(source: "form" | "dialog", body: FormBody | undefined): void {
    if (body === undefined) return;
    const question = { kind: "purge", source, body } as const;
    if (isBroad(body)) dispatch({ kind: "asked", question });
    else void confirm(question);
  }

  return {
    confirm,
    purge: () => purge("form", formBody(session)),
    dryRun: () => dryRun(session),
    purgeOpened() {
      const { address, opened } = state();
      if (address.url === undefined || opened.purge === "sending") return;
      purge("dialog", address.url.endsWith("?") ? { prefixes: [address.url.slice(0, -1)] } : { urls: [address.url] });
    },
    downloadReceipt: () => downloadReceipt(session),
  };
}

/** The purge form's request. Undefined if the form is empty, or has an invalid list, whose error this shows. */
function formBody({ state, dispatch }: PageSession): FormBody | undefined {
  const problem = listProblem(state().form);
  if (problem === undefined) return bodyOf(state().form);
  dispatch({ kind: "purge-failed", problem });
  return undefined;
}

/** Sends the form's body, without the second readings that the token may not purge. */
function sendLists<Value>(
  { state }: PageSession,
  body: FormBody,
  send: (body: FormBody) => Promise<PageResult<Value>>,
) {
  const { scopes } = listsOf(state().form.text, state().form.site);
  return sendAllowed(
    body.everything ? [] : scopes,
    (allowed) => send(body.everything || allowed === scopes ? body : { ...body, ...fieldsOf(allowed) }),
    (result) => (result.kind === "problem" ? result.problem : undefined),
  );
}

async function sendForm(session: PageSession, body: FormBody): Promise<void> {
  const { api, state, dispatch } = session;
  const { idempotencyKey = crypto.randomUUID(), refill: wantsRefill } = state().form;
  dispatch({ kind: "purge-sent", idempotencyKey });
  const response = await sendLists(session, body, (sent) =>
    api.change("receipt", "purges", { ...sent, idempotencyKey }),
  );
  if (response.kind === "problem") return dispatch({ kind: "purge-failed", problem: response.problem });
  dispatch({ kind: "purge-accepted", purge: response.value });
  void follow(session, response.value.id);
  if (wantsRefill) void refill(session, response.value.id);
}

async function sendOpened({ api, state, dispatch }: PageSession, scope: FormBody): Promise<void> {
  const { address: of } = state();
  dispatch({ kind: "learned", of, opened: { purge: "sending" } });
  const body = { ...scope, wait: "applied", timeoutSeconds: DASHBOARD_LIMITS.dashboardPurgeSeconds };
  dispatch({ kind: "learned", of, opened: { purge: await api.change("receipt", "purges", body) } });
}

/** Polls a receipt until it is applied; if that takes long, the regular refresh updates it later. */
async function follow({ api, signal, dispatch }: PageSession, id: string): Promise<void> {
  for (let tries = 0; tries < DASHBOARD_LIMITS.dashboardReceiptTries; tries += 1) {
    await new Promise((resolve) => setTimeout(resolve, DASHBOARD_LIMITS.dashboardReceiptMillis));
    if (signal.aborted) return;
    const response = await api.call("receipt", `purges/${encodeURIComponent(id)}`);
    if (response.kind === "problem") continue;
    dispatch({ kind: "receipt", purge: response.value });
    if (response.value.state === "applied" || response.value.state === "complete") return;
  }
}

async function refill({ api, dispatch }: PageSession, id: string): Promise<void> {
  dispatch({ kind: "refill", refill: { id } });
  const body = { purges: [id], refill: DASHBOARD_LIMITS.dashboardRefillUrls };
  const response = await api.change("refill", "refills", body, DASHBOARD_LIMITS.dashboardRefillMillis);
  const result = response.kind === "value" ? response.value : failedRefill(explain(response.problem));
  dispatch({ kind: "refill", refill: { id, result } });
}

async function dryRun(session: PageSession): Promise<void> {
  const { api, dispatch } = session;
  const body = formBody(session);
  if (body === undefined) return;
  dispatch({ kind: "purge-sent" });
  const response = await sendLists(session, body, (sent) => api.call("dryRun", "purges", { ...sent, dryRun: true }));
  if (response.kind === "value") dispatch({ kind: "dry-run-done", found: response.value });
  else dispatch({ kind: "purge-failed", problem: response.problem });
}

async function setDrained(
  { api, dispatch }: PageSession,
  region: RegionId,
  verb: "drain" | "undrain",
  refresh: () => Promise<void>,
): Promise<void> {
  dispatch({ kind: "drain-sent", region });
  const response = await api.change("region", `regions/${region}/${verb}`, {});
  await refresh();
  if (response.kind === "value") dispatch({ kind: "drain-done", region });
  else dispatch({ kind: "drain-failed", region, problem: response.problem });
}

let downloadUrl: string | undefined;

/**
 * Saves the open receipt as a file. It is fetched again first, because the displayed one may mix in newer progress from
 * the list of purges.
 */
async function downloadReceipt(session: PageSession): Promise<void> {
  const { state, signal, dispatch } = session;
  const { address: of } = state();
  if (of.receipt === undefined) return;
  const response = await fetchReceipt(session, of.receipt);
  if (signal.aborted || of !== state().address) return;
  if (response.kind === "problem")
    return dispatch({ kind: "learned", of, opened: { downloadProblem: response.problem } });
  dispatch({ kind: "learned", of, opened: { receipt: openReceiptOf(response), downloadProblem: undefined } });
  // The previous download's blob URL is revoked only here, because a browser may read it after the click.
  if (downloadUrl !== undefined) URL.revokeObjectURL(downloadUrl);
  const text = `${JSON.stringify(response.value, null, 2)}\n`;
  downloadUrl = URL.createObjectURL(new Blob([text], { type: "application/json" }));
  const download = receiptFileName(response.value.id);
  Object.assign(document.createElement("a"), { href: downloadUrl, download }).click();
}
