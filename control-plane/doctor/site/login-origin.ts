// Finds origins that would refuse logins and forms because of the name in `Origin`, without sending a form. Meridian
// may replace the public name with the origin's own, which is wrong for an origin that is configured with the public
// one. Invariant: that replacement alone is never reported, because it is right for an origin that knows no other name.

import { isLoopback } from "../../../config/runtime/url/loopback.ts";
import { presentedName } from "../../../config/schema/presented-name.ts";
import { type FetchFromServer, loginHostOf, refusesLoginsFrom } from "../../site/login-library.ts";
import { generatorOf, hasLogin, postTargetsIn } from "../../site/page-info.ts";
import { hostsIn, htmlOf, type SeenResponse } from "../../site/response.ts";
import { type CheckResult, problem, warning } from "../check-result.ts";
import { hostAtOrigin, type ObservedUrl } from "./observation.ts";
import type { VisitPorts } from "./visits.ts";

const CHECK = "site forms";

/**
 * Checks whether each origin would refuse logins and forms because of their `Origin` header. Sends up to four GETs to
 * each.
 */
export async function checkForms(urls: readonly ObservedUrl[], get: VisitPorts["get"]): Promise<CheckResult[]> {
  const reached = urls.filter(({ direct }) => direct.flat().length > 0);
  const results: CheckResult[] = [];
  for (const group of Map.groupBy(reached, ({ plan }) => plan.route.origin).values()) {
    const first = group[0] as ObservedUrl;
    const { origin, originHeaders } = first.plan;
    const fetchFromServer: FetchFromServer = async (path, host) => {
      const headers = { "user-agent": "meridian-doctor", ...originHeaders, host };
      const response = await get({ server: origin.url, path, headers });
      return "status" in response ? response : undefined;
    };
    const hasLibrary = (await loginHostOf(fetchFromServer, hostAtOrigin(first))) !== undefined;
    const responses = group.flatMap(({ direct }) => direct.flat());
    results.push(...(hasLibrary ? await checkLibrary(first, fetchFromServer) : checkResponses(first, responses)));
  }
  return results;
}

/** The `Origin` header that the origin receives when a form on this page is submitted. */
function sentOrigin({ url, plan }: ObservedUrl): string {
  const { scheme, host } = presentedName(plan.origin, plan.route, {
    scheme: url.protocol.slice(0, -1),
    host: url.host,
  });
  return `${scheme}://${host}`;
}

const keepPublicName = ({ plan }: ObservedUrl): string =>
  `Set origins.${plan.route.origin}.originHeader to "site". If the origin also compares Origin with Host, set its host to "client"`;

async function checkLibrary(page: ObservedUrl, fetchFromServer: FetchFromServer): Promise<CheckResult[]> {
  const [sent, site, host] = [sentOrigin(page), page.url.origin, hostAtOrigin(page)];
  if (!(await refusesLoginsFrom(fetchFromServer, host, sent))) return [];
  const detail = `nobody can log in: forms reach the origin with Origin: ${sent}, which better-auth refuses`;
  if (sent === site) return [problem(CHECK, detail, `Set its baseURL to ${site}`)];
  const first = (await refusesLoginsFrom(fetchFromServer, host, site)) ? `Set its baseURL to ${site}. ` : "";
  return [problem(CHECK, detail, first + keepPublicName(page))];
}

/**
 * Reports an origin that seems to expect the site's public name in `Origin`, but gets another name. The evidence is a
 * response that mentions the public name although `Host` lacked it.
 */
function checkResponses(page: ObservedUrl, responses: readonly SeenResponse[]): CheckResult[] {
  const [sent, { origin: site, host, hostname }] = [sentOrigin(page), page.url];
  if (sent === site || hostAtOrigin(page) === host) return [];
  const namesSite = (text: string): boolean => hostsIn(text).includes(host);
  const mismatch = `the origin is configured with ${site}, but forms reach it with Origin: ${sent}`;
  if (responses.some((one) => /^Ghost\b/.test(generatorOf(one) ?? "") && namesSite(one.body)))
    return [problem(CHECK, `nobody can log in to Ghost: ${mismatch}`, keepPublicName(page))];
  const forms = responses.flatMap(postTargetsIn);
  // Links count as evidence only in a local run: many templates hard-code the public name, but none a local address.
  const evidence = [
    ...(isLoopback(hostname) ? responses.map(htmlOf) : forms),
    ...responses.flatMap(({ headers }) => [headers.location ?? "", headers["access-control-allow-origin"] ?? ""]),
  ];
  if ((forms.length === 0 && !responses.some(hasLogin)) || !evidence.some(namesSite)) return [];
  return [warning(CHECK, `logins and forms may be refused: ${mismatch}`, keepPublicName(page))];
}
