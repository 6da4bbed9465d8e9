// Inputs that select among public versions of a resource. The origins parse leniently and prefer the first of equal
// weights, as common frameworks do. So the order of a list matters, and a malformed value is not an absent one.

import type { Chance } from "../../sim/chance.ts";
import { cookieOf, type Request } from "../messages.ts";
import { type Input, nothing, type Trait } from "./input.ts";

const declarations = ["vary", "vary", "vary", "private"] as const;

/** The traits that send these values of a header. The odd ones are malformed or very long. */
const sending = (header: string, usual: readonly string[], odd: readonly string[] = []): Input["traits"] =>
  [...usual, ...odd].map((value) => (): Trait => ({ headers: { [header]: value } }));

/** The first of the heaviest members of a list that the origin offers. */
function preferred(list: string | undefined, offered: RegExp): string | undefined {
  const members = (list ?? "").split(",").map((member) => ({
    value: offered.exec(member.trim())?.[0],
    weight: Number(/q=([\d.]+)/.exec(member)?.[1] ?? 1),
  }));
  return members.filter(({ value }) => value !== undefined).sort((a, b) => b.weight - a.weight)[0]?.value;
}

/** A list of media types that no origin offers. */
const unoffered = (length: number): string =>
  Array.from({ length }, (_, index) => `application/vnd.example.manifest.v${index}+json`).join(", ");

const ACCEPT: Input = {
  name: "Accept",
  header: "accept",
  declarations,
  traits: [
    nothing,
    ...sending(
      "accept",
      [
        "text/markdown, text/html, */*",
        "text/html, text/markdown, */*",
        "text/html;q=0.5, application/json",
        "image/webp,image/avif,*/*;q=0.8",
      ],
      [`${unoffered(7)}, application/json`, `${unoffered(30)}, text/markdown`, "text/markdown, *; q=.2, */*; q=.2"],
    ),
  ],
  read({ headers }) {
    const type = preferred(headers.accept, /^(?:text\/(?:html|markdown)|application\/json|image\/(?:webp|avif))/);
    return { role: "guest", text: type ?? "any type", ...(type && { headers: { "content-type": type } }) };
  },
};

const LANGUAGE: Input = {
  name: "Accept-Language",
  header: "accept-language",
  declarations,
  traits: [
    nothing,
    ...sending(
      "accept-language",
      ["fr-FR,en-US", "en-US,fr-FR", "de-DE,de;q=0.9,en;q=0.8", "en;q=0.5, de"],
      ["pt_BR", "de;q=high", "fr,,en", `${"nl-BE;q=0.9, ".repeat(25)}pt;q=0.1`],
    ),
  ],
  read: ({ headers }) => ({
    role: "guest",
    text: preferred(headers["accept-language"], /^(?:en|de|fr|pt)/) ?? "any language",
  }),
};

const ORIGIN: Input = {
  name: "Origin",
  header: "origin",
  declarations,
  traits: [nothing, ...sending("origin", ["https://a.example", "https://b.example"], ["null"])],
  read: ({ headers: { origin } }) => ({
    role: "guest",
    text: "everybody",
    ...(origin && { headers: { "access-control-allow-origin": origin } }),
  }),
};

/** An input whose value the origin prints. */
const printed = (
  header: string,
  traits: Input["traits"],
  valueIn = (request: Request): string | undefined => request.headers[header],
): Input => ({
  name: header,
  header,
  declarations,
  traits,
  read: (request) => ({ role: "guest", text: valueIn(request) ?? "no value" }),
});

/** Headers that select a version at some sites, and that are no credentials. */
export const CUSTOM_HEADERS = ["x-tenant", "api-version", "hx-request", "save-data"];

function customHeader(chance: Chance): Input {
  const header = chance.pick(CUSTOM_HEADERS);
  return printed(header, [nothing, ...sending(header, ["one", "One", "one, two", "two, one"], ["x".repeat(1100)])]);
}

function preferenceCookie(chance: Chance): Input {
  const name = chance.pick(["currency", "user-prefs", "NEXT_LOCALE", "django_language"]);
  const traits = [nothing, ...sending("cookie", [`${name}=de`, `${name}=fr`, `${name}=pt`])];
  return {
    ...printed("cookie", traits, (request) => cookieOf(request, name)),
    name: `preference cookie ${name}`,
    declarations: ["vary", "private", "silent", "silent"],
  };
}

/** Generators of such inputs. */
export const PREFERENCES: readonly ((chance: Chance) => Input)[] = [
  () => ACCEPT,
  () => LANGUAGE,
  () => ORIGIN,
  customHeader,
  preferenceCookie,
  preferenceCookie,
  () => printed("meridian-country", [nothing], ({ country }) => country),
  () => printed("x-forwarded-for", [nothing], ({ address }) => address),
];
