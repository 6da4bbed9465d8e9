// The dashboard's views, in the order of its navigation, and their addresses: `#purges`, or `#site?url=…` and
// `#purges?receipt=…` with a URL or a receipt that is open above the view. So all can be linked, and the browser's
// back button works.

/** Each with the responses that only it shows, by the last part of their paths. */
export const VIEWS = {
  site: { title: "Site", calls: [] },
  caching: { title: "Caching", calls: ["top"] },
  requests: { title: "Requests", calls: [] },
  purges: { title: "Purges", calls: [] },
  network: { title: "Network", calls: ["config"] },
  access: { title: "Access", calls: ["audit", "tokens"] },
} as const;

export type ViewName = keyof typeof VIEWS;

export const VIEW_NAMES = Object.keys(VIEWS) as readonly ViewName[];

/** Views of releases up to 0.10.0. */
const IN_NETWORK = ["regions", "origins", "config"];

export interface Address {
  readonly view: ViewName;
  readonly url?: string | undefined;
  /** The place of that URL's visitor: a country, an IP address or `latitude,longitude`. */
  readonly from?: string | undefined;
  /** The id of a purge. An address has a URL or a receipt, never both. */
  readonly receipt?: string | undefined;
}

/** What a page's fragment names. An unknown view is the site. */
export function addressOf(fragment: string): Address {
  const [, name = "", query] = /^#?([^?]*)(.*)/.exec(fragment) ?? [];
  const { url, from, receipt } = Object.fromEntries(new URLSearchParams(query));
  const view = IN_NETWORK.includes(name) ? "network" : (VIEW_NAMES.find((known) => known === name) ?? "site");
  if (receipt) return { view, receipt };
  return { view, url: url || undefined, from: from || undefined };
}

/** The fragment of an address. */
export const linkTo = ({ view, url, from }: Address): string =>
  url ? `#${view}?${new URLSearchParams({ url, ...(from && { from }) })}` : `#${view}`;

/** The fragment that opens a purge's receipt above `view`. */
export const linkToReceipt = (id: string, view: ViewName = "purges"): string =>
  `#${view}?${new URLSearchParams({ receipt: id })}`;
