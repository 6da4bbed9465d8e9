// The query parameters that advertisers and newsletters add to links, and that only scripts in the browser read.

/**
 * What `except-campaigns` means. **Never change it.** The hash of a route's key rules has only that word, so the nodes of
 * two releases would believe that they agree. One could then store the other's redirect for `/a?x` under the key of `/a`.
 */
export const EXCEPT_CAMPAIGNS: readonly string[] = [
  "utm_*",
  "fbclid",
  "gclid",
  "gad_source",
  "gbraid",
  "wbraid",
  "msclkid",
  "mc_eid",
];

/**
 * Today's list. `init` and the advice write it into a site's file, so it may change without changing any site's keys.
 * It omits `mc_cid`, `ttclid` and `epik`, which their vendors' shop plugins read on the server. It also omits `hsa_*` and
 * `pk_*`, which may match a site's own names.
 */
export const CAMPAIGN_PARAMETERS: string[] = [
  "utm_*",
  "gclid",
  "gclsrc",
  "dclid",
  "gbraid",
  "wbraid",
  "gad_source",
  "gad_campaignid",
  "srsltid",
  "_ga",
  "_gl",
  "msclkid",
  "fbclid",
  "igshid",
  "twclid",
  "li_fat_id",
  "mc_eid",
  "_kx",
  "_hsenc",
  "_hsmi",
  "mtm_*",
];
