// The Content-Security-Policy of the API's pages (CSP level 3): it allows only a page's own inline scripts and styles,
// by hash, and requests to this API. An injected script does not run, and Trusted Types prevent turning a string into
// markup. The pages have no inline event handlers and no style attributes, which no hash here would allow.

/** The policy for the page `html`. */
export async function pagePolicy(html: string): Promise<string> {
  const sources = async (element: "script" | "style"): Promise<string> =>
    (await Promise.all(inlineTexts(html, element).map(hashSource))).join(" ") || "'none'";
  return [
    "default-src 'none'",
    `script-src ${await sources("script")}`,
    `style-src ${await sources("style")}`,
    "img-src data:",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join("; ");
}

/** The texts of a page's inline scripts or styles, exactly as a browser hashes them. An element with a `src` has none. */
export const inlineTexts = (html: string, element: "script" | "style"): readonly string[] =>
  [...html.matchAll(new RegExp(`<${element}(\\s[^>]*)?>([\\s\\S]*?)</${element}\\s*>`, "gi"))]
    .filter((match) => !/\ssrc\s*=/i.test(match[1] ?? ""))
    // The parser turns CRLF and CR into LF before anything is hashed (HTML section 13.2.3.5).
    .map((match) => (match[2] as string).replaceAll(/\r\n?/g, "\n"));

async function hashSource(text: string): Promise<string> {
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text));
  return `'sha256-${new Uint8Array(hash).toBase64()}'`;
}
