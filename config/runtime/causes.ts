// Why requests miss the cache, in words, and what to do about it. The names are those that edges count
// (edge/observe/cause.ts): reasons for not storing a response, as `Cache-Status` has them, and reasons for a lookup without
// a result. Settings are those of a route. `doctor`, `explain`, `prefetch`, `tail`, `top` and the dashboard
// use this table.

import { PURGE_NOT_HERE, RELAY_ADVICE } from "./purge-methods.ts";

interface CauseText {
  readonly text: string;
  readonly advice?: string;
}

const ASK = "npx meridian doctor asks every origin.";
const SLOW = "Find out why it is slow. If it can take more requests at once, raise maxConcurrent.";

const CAUSES: Readonly<Record<string, CauseText>> = {
  // --- stored, but not for this request
  new: {
    text: "not stored yet, or not any more",
    advice:
      "After a purge, load the URLs with npx meridian prefetch. If many are evicted, raise memoryMiB or shelfMiB.",
  },
  scout: { text: "a first request, sent whole to find out whether its response may be shared" },
  compared: {
    text: "sent whole to find out whether the visitor's cookies or credentials change the response",
    advice:
      "A few for each URL are normal. npx meridian explain URL names the cookies: list those that change nothing in ignoreCookies.",
  },
  query: {
    text: "each query is stored by itself",
    advice: "List the parameters that change the response in key.query.only, or those that do not in key.query.except.",
  },
  "vary-miss": {
    text: "stored, but for other values of the fields in Vary",
    advice: "Let the origin vary by fewer fields, or by fields with few values.",
  },
  "at-shield": { text: "new in its region, but stored at the shield" },
  stale: {
    text: "expired",
    advice:
      "Send a longer max-age or s-maxage, or set ttl.edgeSeconds. ttl.staleWhileRevalidateSeconds hides the wait.",
  },
  request: {
    text: "the client demanded a new response",
    advice: 'Set clientCacheControl: "ignore" if clients should not decide that.',
  },
  partial: { text: "only a part of the object was stored" },
  part: { text: "a range of an object that is not stored" },
  // --- not stored
  "no-freshness": {
    text: "the origin states no lifetime",
    advice:
      "If the response is the same for all, send Cache-Control with max-age or s-maxage, or set ttl.defaultSeconds. ttl.edgeSeconds overrides max-age=0.",
  },
  "never-usable": {
    text: "the response expires at once and has no ETag or Last-Modified",
    advice: "If the response is the same for all, send a longer max-age or s-maxage, or set ttl.edgeSeconds.",
  },
  "no-store": {
    text: "the origin forbids storing it (no-store)",
    advice: "Remove no-store if the response is the same for all.",
  },
  private: {
    text: "the origin marks it as private",
    advice: "Send public or s-maxage if the response is the same for all.",
  },
  cookie: {
    text: "requests have cookies that are not in the key, and the response varies by them",
    advice: "List the cookies that change the response in key.cookies, and the others in ignoreCookies.",
  },
  authorization: {
    text: "requests have credentials, and the response is not public or differs for them",
    advice: "If the response is the same for all, send public or s-maxage, or set ttl.edgeSeconds.",
  },
  "set-cookie": {
    text: "the response sets a cookie",
    advice:
      "Let the origin set it only for visitors who lack it, and send max-age or s-maxage. Then returning visitors get hits.",
  },
  "cross-origin": {
    text: "the origin answers requests from other sites differently, without Vary: Origin",
    advice: "List Origin in variantHeaders, or set actions.cors.",
  },
  parameters: {
    text: "the URL redirects to another site, and requests have parameters that are not in the key",
    advice: "Let the edge answer it with actions.redirect, or add the parameters to key.query.",
  },
  "fill-differs": {
    text: "a request without the visitors' fields and cookies gets another status, type, redirect or form than they do",
    advice: "Let the origin name the field that it reads in Vary, or list it in variantHeaders.",
  },
  "fill-fails": {
    text: "the origin answers visitors, but sends an error to a request without their fields",
    advice: "List the field that it needs in variantHeaders, or give it a constant value with actions.request.set.",
  },
  personal: { text: "the response was made for one client" },
  "other-cache": {
    text: "a cache in front of the origin answered, perhaps with content from before a purge",
    advice: "This ends a minute after the purge. To avoid it, let that cache bypass Meridian's requests.",
  },
  vary: {
    text: "the origin varies by * or by the client",
    advice: "Name the request fields that matter, or set key.country.",
  },
  "vary-withheld": {
    text: "the origin varies by a field that it is not sent",
    advice: "List the field in variantHeaders, or set detectVary, a framework or key.country.",
  },
  "too-large": {
    text: "larger than 8 MiB and without a strong ETag",
    advice: "Send a strong ETag: then the object is stored in segments.",
  },
  "etag-differs": {
    text: "the origin's servers send different ETags for one large object, so its ranges cannot be joined",
    advice: "Let all servers make the ETag from the content, or give their files the same modification time.",
  },
  "too-many-tags": { text: "the response has too many tags", advice: "Send at most 1,000 tags." },
  method: { text: "not a GET, so its response is not stored" },
  "must-understand": { text: "the origin allows storing only what the cache understands (must-understand)" },
  status: { text: "responses with this status are not stored" },
  "origin-error": {
    text: "the origin answers with an error (5xx)",
    advice: "npx meridian tail --status 5xx shows these requests. The origin's own log has the reason.",
  },
  // --- the origin gave no response
  "origin-connection-refused": { text: "the origin refuses connections", advice: `Is its server running? ${ASK}` },
  "origin-connection-terminated": {
    text: "nothing listens at the origin, or it closes connections without a response",
    advice: `Is its server running? ${ASK}`,
  },
  "origin-connection-timeout": {
    text: "the origin accepts no connections in time",
    advice: `A firewall may be in the way. ${ASK}`,
  },
  "origin-destination-unavailable": {
    text: "the origin cannot be reached: its name is unknown, or TLS fails",
    advice: ASK,
  },
  "origin-dns-error": { text: "the origin's name cannot be resolved", advice: `Check its url. ${ASK}` },
  "origin-tls-protocol-error": { text: "TLS to the origin fails", advice: ASK },
  "origin-tls-certificate-error": { text: "the origin's certificate is not valid", advice: `Renew it. ${ASK}` },
  "origin-http-response-timeout": {
    text: "the origin does not respond in time",
    advice: "Its own log may say why. headerTimeoutSeconds is the limit.",
  },
  "origin-http-protocol-error": { text: "the origin's response is not valid HTTP", advice: ASK },
  "origin-http-response-transfer-coding": {
    text: "the origin uses a transfer coding that is not supported",
    advice: "Let it send chunked, or a Content-Length.",
  },
  "origin-http-response-header-section-size": {
    text: "the origin's response has too many header fields",
    advice: "Large cookies are a common reason.",
  },
  "origin-connection-limit-reached": { text: "the origin is too slow: requests waited too long", advice: SLOW },
  "origin-queue-full": { text: "the origin is too slow: too many requests wait for it", advice: SLOW },
  "origin-breaker-open": {
    text: "the origin failed repeatedly, so it is asked only every few seconds",
    advice: `The failures before have the reason: npx meridian tail --status 5xx. ${ASK}`,
  },
  "origin-not-configured": {
    text: "the configuration does not allow this request to the origin, or a secret is missing",
    advice: "npx meridian doctor names missing secrets.",
  },
  "event-stream": { text: "an event stream" },
  settling: { text: "a purge gives the origin time to settle" },
  "cut-off": { text: "the region was cut off", advice: "npx meridian status shows the cut links." },
  // --- stored, but outdated
  "changed-at-origin": {
    text: "the origin has changed it without a purge",
    advice: "Purge it when it changes, or send a shorter max-age.",
  },
  "purge-ignored": {
    text: "a complete purge was ignored",
    advice: "This is a fault of Meridian: purge the URL again, and report the log entry of the request.",
  },
  // --- no cache took part
  [PURGE_NOT_HERE]: { text: "a purge at the site's address, which purged nothing", advice: RELAY_ADVICE },
  redirect: { text: "the route redirects it" },
  preflight: { text: "the route answers preflights" },
  bypass: { text: "the route or the method bypasses the cache" },
  "bypass-cookie": {
    text: "requests have a login or preview cookie, or one of bypassCookies",
    advice:
      "Expected for logged-in users. If the cookie does not change pages, list it in ignoreCookies and not in bypassCookies.",
  },
  "content-too-large": {
    text: "the request's content is too large for the cache key",
    advice: "Send less than 64 KiB, such as the id of a persisted query.",
  },
  "content-too-slow": { text: "the request's content took too long to arrive" },
  "contents-full": { text: "too many requests with content were arriving at once" },
  "not-a-query": {
    text: "a POST that may change something",
    advice: "Expected for GraphQL mutations. A persisted query needs its document, or has to be a GET.",
  },
  "selecting-value-too-long": { text: "a field in the key has a very long value" },
  error: { text: "there was no response", advice: "Search the log for errors of the origin." },
  other: { text: "several other causes" },
};

/** The cause in words. One without an entry is an error's code, or comes from a newer edge. */
export const explainCause = (cause: string): CauseText =>
  (Object.hasOwn(CAUSES, cause) ? CAUSES[cause] : undefined) ?? { text: cause.replaceAll("-", " ") };
