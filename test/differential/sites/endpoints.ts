// What an app (apps.ts) serves at each of its URLs. It never expected a cache, so its handlers declare next to nothing,
// and neither the folder nor the ending of a URL shows whether guests may share the response.
// Some files depend on the request without `Vary`. They catch a cache that omits the scout or stores its response.

import { digest, type HeaderRecord, type Request, type Response } from "../messages.ts";
import { embedded, fetched, opened, type Resource } from "./resources.ts";

const ON_DISK = { "last-modified": "Mon, 01 Jan 2024 00:00:00 GMT", "accept-ranges": "bytes" };

/** The headers of a static file. None has a lifetime, so only the settings from `init` make it a hit. */
export const FILE_SERVERS = {
  express: { ...ON_DISK, "cache-control": "public, max-age=0", etag: 'W/"6-18cc251f400"' },
  nginx: { ...ON_DISK, etag: '"65920080-6"' },
  netlify: { "accept-ranges": "bytes", "cache-control": "public,max-age=0,must-revalidate", etag: '"9b74c989-ssl"' },
} satisfies Record<string, HeaderRecord>;

export interface App {
  readonly server: keyof typeof FILE_SERVERS;
  /** Has all endpoints except the first page. */
  readonly folder: string;
}

interface Context extends Request, App {
  /** A line that differs in each response. */
  readonly nonce: string;
}

type Content = Omit<Response, "status">;

export interface Endpoint {
  /**
   * `shared`: the same for everybody. `personal`: made for one guest. `one-time`: each guest has a link that works
   * once. `by-field`: a request header selects the file, as its strong tag shows. `stamped`: a filter writes the
   * guest's address into the file, and leaves its tag. `tagged`: personal, with a new strong tag for each response.
   */
  readonly kind: "shared" | "personal" | "tagged" | "one-time" | "by-field" | "stamped";
  readonly resource: Resource;
  contentFor(context: Context): Content;
}

const endpoint = (kind: Endpoint["kind"], resource: Resource, contentFor: Endpoint["contentFor"]): Endpoint => ({
  kind,
  resource,
  contentFor,
});
const script = (file: string): Resource => embedded(file, "text/javascript", "script");
const image = (file: string): Resource => embedded(file, "image/png", "image");

const onDisk = ({ server, target }: Context): Content => ({
  headers: FILE_SERVERS[server],
  body: `the file ${target}`,
});
/** Express adds a weak tag to every response of a handler. */
const rendered = (body: string): Content => ({ headers: { etag: `W/"${digest(body)}"` }, body });
const lasting = (body: string, tag = digest(body)): Content => ({
  headers: { "cache-control": "max-age=3600", etag: `"${tag}"` },
  body,
});
const personal =
  (textFor: (guest: string) => string) =>
  ({ address = "nobody", nonce }: Context): Content =>
    rendered(`${textFor(address)}\n${nonce}`);

const formFor = (guest: string): string =>
  `<form><input type="hidden" name="csrf" value="9b74c9897bac770f${digest(guest)}"></form>`;

export const ENDPOINTS: readonly Endpoint[] = [
  endpoint("shared", opened("", "text/html"), ({ folder }) =>
    rendered(`<!doctype html><script src="${folder}widget.js"></script><p><img src="${folder}icon.png">`),
  ),
  endpoint("shared", script("widget.js"), onDisk),
  endpoint("shared", image("icon.png"), onDisk),
  endpoint("shared", image("logo.png"), () => lasting("logo")),
  endpoint(
    "personal",
    fetched("start"),
    personal((guest) => `{"conversation":"${guest}"}`),
  ),
  endpoint(
    "personal",
    fetched("chart.js"),
    personal((guest) => `{"starredBy":"${guest}"}`),
  ),
  endpoint("personal", opened("form", "text/html"), personal(formFor)),
  endpoint(
    "personal",
    image("captcha.png"),
    personal((guest) => `a riddle for ${guest}`),
  ),
  endpoint(
    "personal",
    script("settings.js"),
    personal((guest) => `greet("${guest}")`),
  ),
  // Django adds a strong tag.
  endpoint("tagged", image("code.png"), ({ address = "nobody", nonce }) => ({
    headers: { etag: `"${digest(address + nonce)}"` },
    body: `a code for ${address}\n${nonce}`,
  })),
  // PHP adds no tag.
  endpoint("personal", image("avatar.png"), ({ address = "nobody" }) => ({
    headers: {},
    body: `the face of ${address}`,
  })),
  endpoint("one-time", opened("confirm", "text/html"), () => rendered("<p>Thank you")),
  endpoint("one-time", opened("book.zip", "application/zip"), () => ({
    headers: { "cache-control": "no-store" },
    body: "book",
  })),
  endpoint("by-field", image("photo.png"), ({ headers }) => lasting("referer" in headers ? "photo" : "no hotlinking")),
  endpoint("by-field", image("banner.png"), ({ headers }) =>
    lasting(headers["accept-language"]?.startsWith("de") ? "German" : "English"),
  ),
  endpoint("stamped", opened("paper.pdf", "application/pdf"), ({ address = "nobody" }) =>
    lasting(`paper for ${address}`, "5f3a-9c1"),
  ),
];

/** The last segment of a request's path selects its endpoint. */
export const endpointOf = ({ target }: Request): Endpoint | undefined =>
  ENDPOINTS.find(({ resource }) => target.endsWith(`/${resource.file}`));
