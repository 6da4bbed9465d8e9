// The commands that set and remove environment variables, as indented lines that the user can paste.
// Windows has neither `export` nor `unset`. It gets the forms of both PowerShell and cmd, because npx runs every
// program through cmd, which hides the user's shell.

import { shellWord } from "./shell-word.ts";

/** The parts of `process` that reveal the user's kind of shell. */
type Host = Pick<NodeJS.Process, "platform" | "env">;

/** Git Bash and MSYS2 run on Windows, and set MSYSTEM. */
const hasPosixShell = ({ platform, env }: Host): boolean => platform !== "win32" || Boolean(env.MSYSTEM);

const indent = (line: string): string => `  ${line}`;

const forWindows = (powerShell: readonly string[], cmd: readonly string[]): string[] =>
  ["In PowerShell:", ...powerShell.map(indent), "In cmd:", ...cmd.map(indent)].map(indent);

/** The lines that set these variables. The values must not contain `"` or `%`, which cmd cannot quote. */
export function setVariables(variables: Readonly<Record<string, string>>, host: Host = process): string[] {
  const entries = Object.entries(variables);
  if (hasPosixShell(host)) return entries.map(([name, value]) => indent(`export ${name}=${shellWord(value)}`));
  return forWindows(
    entries.map(([name, value]) => `$env:${name} = '${value.replaceAll("'", "''")}'`),
    entries.map(([name, value]) => `set "${name}=${value}"`),
  );
}

export function unsetVariables(names: readonly string[], host: Host = process): string[] {
  if (hasPosixShell(host)) return [indent(`unset ${names.join(" ")}`)];
  return forWindows(
    names.map((name) => `$env:${name} = $null`),
    names.map((name) => `set "${name}="`),
  );
}
