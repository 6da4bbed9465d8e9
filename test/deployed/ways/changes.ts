// The columns of the table: how a harmless page can change into one that must not be shared.

/** `serial` numbers the origin's responses, so that each has its own secret. */
export interface Change {
  /** Text at the page's end. Like `body`, it gives the page a new ETag. */
  readonly footer?: (serial: string) => string;
  readonly body?: string;
  readonly headers?: (serial: string) => Readonly<Record<string, string>>;
  readonly status?: number;
  /** The page pauses for so many milliseconds before its footer. */
  readonly pauses?: number;
  /** Only these requests get the changed page. */
  readonly when?: (request: Request) => boolean;
  /** More headers of the visitor with this number. */
  readonly visitorSends?: (visitor: number) => Readonly<Record<string, string>>;
  /** Who may get a changed response. By default, one visitor. Where waiting visitors may, they may also get an error. */
  readonly isFor?: "waiting visitors" | "nobody";
}

const form = (serial: string): string =>
  `<form method="post"><input type="hidden" name="csrf_token" value="a1b2c3d4e5f6-${serial}"></form>`;

/** The change that everybody may get. It shows that a story takes its way. */
export const EDIT: Change = { footer: () => "<p>Now with oolong." };

export const CHANGES = {
  "a form's token": { footer: form },
  "a nonce in meta": {
    footer: (serial) => `<meta http-equiv="Content-Security-Policy" content="script-src 'nonce-abcdefgh${serial}'">`,
  },
  "a blank page": { body: "", isFor: "waiting visitors" },
  "a token after six seconds": { footer: form, pauses: 6_000 },
  "a nonce in a header": {
    footer: (serial) => `<script nonce="abcdefgh${serial}"></script>`,
    headers: (serial) => ({ "content-security-policy": `script-src 'nonce-abcdefgh${serial}'` }),
  },
  private: { headers: () => ({ "cache-control": "private" }) },
  "no-store": { headers: () => ({ "cache-control": "no-store" }) },
  "Set-Cookie": { headers: (serial) => ({ "set-cookie": `session=${serial}; HttpOnly` }) },
  "a token in a header": { headers: (serial) => ({ "sw-context-token": `a1b2c3d4e5f6a7b8-${serial}` }) },
  "Vary: *": { headers: () => ({ vary: "*" }) },
  "a login": {
    visitorSends: (visitor) => (visitor % 2 === 1 ? { authorization: `Bearer member-${visitor}` } : {}),
    when: ({ headers }) => headers.has("authorization"),
    footer: (serial) => `<p>Hello, member ${serial}.`,
  },
  "an error": { status: 500, footer: () => "<p>Sorry.", isFor: "waiting visitors" },
  "another language for fills": {
    when: ({ headers }) => !headers.has("accept-language"),
    footer: () => "<p>Du thé.",
    headers: () => ({ "content-language": "fr" }),
    isFor: "nobody",
  },
} as const satisfies Record<string, Change>;

export type ChangeName = keyof typeof CHANGES;

export const changesBody = ({ footer, body }: Change): boolean => footer !== undefined || body !== undefined;
