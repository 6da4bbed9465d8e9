// The page of all commands, docs/reference/commands.md: arguments, options, defaults and exit codes come from the command line's
// own definitions, as `--help` prints them. Examples and notes are left to `--help` and to the pages on each topic. The page describes
// the installed package, so it has none of the paths that `--help` prints in a clone.

import { Command, Help, type Option } from "commander";
import { addCommonOptions } from "../../control-plane/cli/common-options.node.ts";
import { EXIT } from "../../control-plane/cli/exit-codes.ts";
import { type SourceFile, withoutComments } from "../tidy/source-tree.ts";
import { code, sentence, table } from "./markdown.ts";

/** The page that lists all commands. */
export const COMMANDS_PAGE = "docs/reference/commands.md";

const EXIT_CODES: Readonly<Record<keyof typeof EXIT, string>> = {
  done: "Done.",
  failed: "Failed.",
  usage: "Bad usage, such as an unknown option. Nothing was done.",
  partial: "Done in part, such as a purge that not every region has applied yet.",
  slower: "`latency`: slower than `--fail-if` allows.",
  unreachable: "`latency`: nothing answers at the address.",
  tls: "`latency`: TLS fails.",
  certificate: "`latency`: the certificate is not valid.",
  redirects: "`latency`: the address only redirects.",
};

const VARIABLES: Readonly<Record<string, string>> = {
  MERIDIAN_API: "The control API's URL, if `--api` is not given. An empty value is an error.",
  MERIDIAN_TOKEN: "The API token, if `--token` is not given. An empty value is an error.",
  MERIDIAN_COOKIE:
    "A logged-in user's cookie for [`doctor`](local.md#comparing-with-doctor), if `--cookie` is not given. An empty value is an error.",
  MERIDIAN_ACCESS_CLIENT_ID:
    "The id of a service token, for an API [behind Cloudflare Access](api.md#programs-behind-access).",
  MERIDIAN_ACCESS_CLIENT_SECRET: "The secret of that service token.",
  MERIDIAN_BROWSER: "The path of a browser, for `doctor` in a clone of the repository.",
  GLOBALPING_TOKEN: "Your token at Globalping, for `latency --probes globalping`.",
  GLOBALPING_API: "Another address for Globalping's API.",
  CLOUDFLARE_API_TOKEN:
    "The token with which `deploy` and `wrangler` log in. They also read wrangler's other variables.",
  CLOUDFLARE_ACCOUNT_ID: "The account to deploy to, if wrangler.toml has no `account_id`.",
  NODE_EXTRA_CA_CERTS: "A file with your own certificate authority, for an HTTPS origin of the local run.",
  XDG_STATE_HOME: "`relay` keeps unsent purges in the folder `meridian` below it.",
  XDG_CACHE_HOME:
    "[A fetched Node](installing.md#node) and the Prometheus of `observe` are in the folder `meridian` below it.",
  NO_COLOR: "Turns colours off.",
};

/** The command line sets these for the build that wrangler starts. Users never do. */
const PASSED_TO_BUILDS = ["MERIDIAN_BUILD_ENVIRONMENT", "MERIDIAN_DEV_SECRETS"];

/** Meridian's own variables that the command line or the relay reads, and that the page does not list. */
export function unlistedVariables(files: readonly SourceFile[]): string[] {
  const read = files
    .filter(({ path }) => /^control-plane\/(?:cli|deploy|doctor|init|operations|relay|site)\//.test(path))
    .flatMap(({ text }) => withoutComments(text).match(/(?<=\benv\.|\benvironment\.|")MERIDIAN_[A-Z_]+/g) ?? []);
  return [...new Set(read)].filter((name) => !Object.hasOwn(VARIABLES, name) && !PASSED_TO_BUILDS.includes(name));
}

const help = new Help();
const COMMON = addCommonOptions(new Command()).options;

const INTRODUCTION = `Run each command as \`npx meridian COMMAND\`; \`--help\` adds examples and notes, and \`npx meridian --version\` prints the
version. Results go to standard output and messages to standard error.

A repeated list adds up: \`--places JP --places DE\`. If an option takes one value and gets two, the last one counts, with
a warning. An option that subcommands share is explained at the first of them.`;

/** The page for a program with all its commands. */
export function commandsPage(program: Command): string {
  const overview = program.commands.map((each) => `[${code(each.name())}](#${each.name()})`);
  const exitCodes = Object.entries(EXIT_CODES).map(([name, text]) => [`${EXIT[name as keyof typeof EXIT]}`, text]);
  const variables = Object.entries(VARIABLES).map(([name, text]) => [code(name), text]);
  const parts = [
    "# Commands",
    "<!-- `npm run pages` generates this page from the command line's definitions. -->",
    INTRODUCTION,
    overview.join(", "),
    "## Common options",
    "Commands that call the control API have these options. With a local run you need none of them.",
    list(COMMON.map(optionRow)),
    "## Exit codes",
    table(["code", "meaning"], exitCodes),
    'With `--json`, a command that fails without a result prints `{"error":{"code":"usage","detail":"..."}}`. The `code` is ' +
      "[the API's](api.md#errors) or the command's own, such as `unreachable`. Otherwise it is `usage` with exit code 2, and `failed` with others.",
    "## Environment variables",
    table(["variable", "meaning"], variables),
    "The local run also takes the secrets that your configuration names from variables of the same names.",
    ...program.commands.flatMap((command) => sectionsOf(command, [], new Set())),
  ];
  return `${asInstalled(parts.join("\n\n"))}\n`;
}

/** The paragraphs about a command and the commands below it. `above`: the names of the commands above it. */
function sectionsOf(command: Command, above: readonly string[], described: Described): string[] {
  const names = [...above, command.name()];
  const options = command.options.filter(({ hidden }) => !hidden);
  const own = options.filter((option) => !isCommon(option));
  const isNew = (row: readonly string[]): boolean => !described.has(row.join());
  const rows = [
    ...command.registeredArguments
      .filter(({ description }) => description !== "")
      .map((argument) => [code(argument.name()), prose(help.argumentDescription(argument))]),
    ...own.map(optionRow),
  ].filter(isNew);
  const repeated = options.filter((option) => isCommon(option) || !isNew(optionRow(option)));
  for (const row of rows) described.add(row.join());
  const flags = [
    ...(repeated.length < options.length ? ["[options]"] : []),
    ...repeated.map(({ long }) => `[${long}]`),
  ];
  const usage = [...names, command.usage().replace("[options]", flags.join(" ")).trim()];
  const aliases = command.aliases().map((alias) => `Also called ${code(alias)}.`);
  return [
    `${"#".repeat(names.length + 1)} ${names.join(" ")}`,
    code(usage.join(" ").trim()),
    [sentence(prose(command.description())), ...aliases].join(" "),
    ...(rows.length > 0 ? [list(rows)] : []),
    ...notesOf(command),
    ...command.commands.flatMap((below) => sectionsOf(below, names, described)),
  ];
}

/** The arguments and options that a command's section has explained so far. Its subcommands do not repeat them. */
type Described = Set<string>;

/** Most commands have only a few options, so a table's head would be as long as its rows. */
const list = (rows: readonly (readonly string[])[]): string => rows.map((row) => `- ${row.join(": ")}`).join("\n");

const isCommon = ({ flags, description }: Option): boolean =>
  COMMON.some((common) => common.flags === flags && common.description === description);

const optionRow = (option: Option): string[] => [
  code(option.flags),
  `${prose(help.optionDescription(option))}${option.mandatory ? " (required)" : ""}`,
];

/** Of what `--help` prints after the options: lists of values, and the exit codes that the page's table does not explain. */
function notesOf(command: Command): string[] {
  let notes = "";
  command.configureHelp({ formatHelp: () => "" });
  command.configureOutput({
    writeOut: (text) => {
      notes += text;
    },
  });
  command.outputHelp();
  const lists = notes.match(/^(?!.*Examples?:$).+\n(?: {2}\S.* {2}.*\n)+/gm) ?? [];
  const exitCodes = notes.match(/^Exit codes?\b.*(?:\n.+)*/gm) ?? [];
  return [
    ...lists.filter((one) => !one.startsWith(" ")).map((one) => `\`\`\`text\n${one}\`\`\``),
    ...exitCodes.map((one) => prose(one.replaceAll(/\b(?:0 done|1 failed|2 bad usage), /g, ""))),
  ];
}

/** Plain text as Markdown that shows the same. */
const prose = (text: string): string => text.replaceAll(/[*<]/g, "\\$&").replaceAll(/\s*\n\s*/g, " ");

const asInstalled = (text: string): string =>
  text
    .replaceAll("config/meridian.config.ts", "meridian.config.ts")
    .replaceAll(/\bnode .*\/(control-plane\/cli\/meridian\.mjs)'?/g, "node /path/to/node_modules/meridian/$1");
