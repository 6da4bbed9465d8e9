// Names of paths that usually answer for one visitor or one moment, such as /cart and /health. They get no lifetime from
// `ttl.pageSeconds` or from advice. The list is a second defence, after cookies and observed requests.

const UNSHARED_NAMES = [
  "carts?|baskets?|checkouts?|orders?|wishlist|(?:my-?)?accounts?|profile|me|(?:wp-)?admin|ghost|dashboard|preview",
  "o?auth2?|sessions?|(?:wp-)?log-?(?:in|out)|sign-?(?:in|out|up)|register|password|csrf|token|userinfo|captcha",
  "health(?:z|-?check)?|livez|readyz?|liveness|readiness|actuator|up|status|ping|metrics",
  // Public keys: after a rotation, new tokens would be refused until the cached keys expire.
  "jwks?|certs|keys|acme-challenge",
];
const UNSHARED_PATH = new RegExp(`/_{0,2}(?:${UNSHARED_NAMES.join("|")})(?:[/._]|$)`, "i");

/** Whether a path, or that of an absolute URL, has such a name. */
export const hasUnsharedName = (url: string): boolean => UNSHARED_PATH.test(url.replace(/^\w+:\/\/[^/]*|\?.*/gs, ""));
