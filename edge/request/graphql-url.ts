// GraphQL queries that are sent as GETs (GraphQL over HTTP, "GET"; Apollo's automatic persisted queries). They need no
// setting: the URL shows them, by a document in `query` or a persisted query in `extensions`. An ordinary search such
// as `?query=shoes` does not count. Two rules apply. The headers by which GraphQL servers vary their responses select
// these queries' variants (http/vary.ts). And purges and changes find them under their endpoint's URL, like queries in
// POSTs, so that a mutation invalidates them all.

import { withoutParameters } from "./twins.ts";

const MAY_BE_QUERY = /[?&](?:query|extensions)=/;
/**
 * The start of a GraphQL selection set: `{`, then a field or a fragment. JSON and Prometheus's `{job="api"}` do not
 * match.
 */
const SELECTION = /^\{\s*(?:\w+\b\s*[\w{(}:,@#.]|\.\.\.|#)/;
const DEFINITION = /^(?:query|fragment)\b[^{]*\{/;
const LEADING_COMMENTS = /^\s*(?:#.*\s*)*/;
const OF_OPERATION = /^(?:query|variables|operationName|extensions)(?:=|$)/;

export function hasGraphqlQuery(url: string): boolean {
  if (!MAY_BE_QUERY.test(url)) return false;
  const parameters = new URL(url).searchParams;
  const document = (parameters.get("query") ?? "").replace(LEADING_COMMENTS, "");
  const isPersisted = parameters.get("extensions")?.includes('"persistedQuery"') === true;
  return isPersisted || SELECTION.test(document) || DEFINITION.test(document);
}

/** Removes the parameters of a GraphQL query, if any, from a result of `purgeSpelling`. Other parameters stay. */
export const endpointOfQuery = (url: string): string =>
  hasGraphqlQuery(url) ? withoutParameters(OF_OPERATION, url) : url;

/** Removes the GraphQL parameters from a POST's URL, in which clients repeat `operationName` for their logs. */
export const endpointOfPost = (url: string): string =>
  /[?&]operationName=/.test(url) ? withoutParameters(OF_OPERATION, url) : url;
