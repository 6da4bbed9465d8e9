// The verdicts on whether a cookie changes pages, as `meridian top` and the dashboard word them.
// control-plane/api/observe/costly-cookies.ts decides the verdict. The advisor offers to ignore only a harmless cookie.

export const COOKIE_VERDICTS = ["harmless", "differs", "mixed", "not-compared", "login", "undecided"] as const;

export const COOKIE_VERDICT_TEXTS: Readonly<Record<(typeof COOKIE_VERDICTS)[number], string>> = {
  harmless: "changes no page",
  differs: "changes most pages",
  mixed: "it, or another cookie, changes some pages",
  "not-compared": 'kept from the cache by Vary: Cookie or unknownCookies: "origin"',
  login: "counts as a login; if it is none, list it in ignoreCookies",
  undecided: "too few comparisons so far",
};
