// What Cloudflare does at the limits of the Free plan. The documents name the limits (Workers' "Limits", Durable Objects'
// "Pricing"). The statuses and the words are those that public reports quote.

const WORKER_ERRORS = {
  "processor time": { code: 1102, status: 503, title: "Worker exceeded resource limits" },
  "worker requests": { code: 1027, status: 429, title: "This website has been temporarily rate limited" },
};

/** With `statements`, only those SQL statements fail. Otherwise every call does. */
const OBJECT_ERRORS = {
  "object requests": { words: "volume of requests", statements: undefined },
  "object duration": { words: "duration", statements: undefined },
  "rows read": { words: "rows read", statements: /\bSELECT\b/i },
  "rows written": { words: "rows written", statements: /\b(?:INSERT|UPDATE|DELETE|REPLACE)\b/i },
};

/** A limit that an account has exceeded. */
export type ExceededLimit = keyof typeof WORKER_ERRORS | keyof typeof OBJECT_ERRORS;

/** Cloudflare's response in place of a Worker's, in the format that `accept` selects. */
export function limitResponse(limit: ExceededLimit | undefined, accept: string): Response | undefined {
  if (limit !== "processor time" && limit !== "worker requests") return undefined;
  const { code, status, title } = WORKER_ERRORS[limit];
  const as = (type: string, body: string): Response =>
    new Response(body, { status, headers: { "content-type": type, "cf-ray": "0-FRA", server: "cloudflare" } });
  if (accept.includes("json"))
    return as("application/json", JSON.stringify({ title: `Error ${code}: ${title}`, status, error_code: code }));
  if (!accept.includes("html")) return as("text/plain", `error code: ${code}`);
  const heading = `<span class="cf-error-type">Error</span>\n<span class="cf-error-code">${code}</span>`;
  return as("text/html", `<!DOCTYPE html><title>${title} | Cloudflare</title><h1>${heading}</h1>`);
}

/** A module that exports what `main` does, with objects of these classes that fail at the limit. */
export function limitedObjects(limit: ExceededLimit | undefined, main: string, classes: string[]): string | undefined {
  if (limit === undefined || limit === "processor time" || limit === "worker requests") return undefined;
  const { words, statements } = OBJECT_ERRORS[limit];
  return `import * as main from "./${main}";
    export * from "./${main}";
    export { default } from "./${main}";
    const statements = ${statements};
    const fail = () => { throw new Error("Exceeded allowed ${words} in Durable Objects free tier."); };
    const limited = (Class) => statements === undefined ? class { fetch() { fail(); } alarm() {} } : class extends Class {
      constructor(ctx, env) {
        const { sql } = ctx.storage, exec = sql.exec.bind(sql);
        sql.exec = (text, ...values) => statements.test(text) ? fail() : exec(text, ...values);
        super(ctx, env);
      }
    };
    ${classes.map((name) => `export const ${name} = limited(main.${name});`).join("\n")}`;
}
