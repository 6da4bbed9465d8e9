// The commands that set and remove environment variables, as indented lines that the user can paste.
// Windows has neither `export` nor `unset`. It gets the forms of both PowerShell and cmd, because npx runs every
// program through cmd, which hides the user's shell.

import { wordFor } from "./shell-word.ts";
import { type Host, userShell } from "./user-shell.node.ts";

const indent = (line: string): string => `  ${line}`;

const forWindows = (powerShell: readonly string[], cmd: readonly string[]): string[] =>
  ["In PowerShell:", ...powerShell.map(indent), "In cmd:", ...cmd.map(indent)].map(indent);

/** The lines that set these variables. The values must not contain `"` or `%`, which cmd cannot quote. */
export function setVariables(variables: Readonly<Record<string, string>>, host: Host = process): string[] {
  const entries = Object.entries(variables);
  if (userShell(host) === "posix") return entries.map(([name, value]) => indent(`export ${name}=${wordFor(value)}`));
  return forWindows(
    entries.map(([name, value]) => `$env:${name} = '${value.replaceAll("'", "''")}'`),
    entries.map(([name, value]) => `set "${name}=${value}"`),
  );
}

export function unsetVariables(names: readonly string[], host: Host = process): string[] {
  if (userShell(host) === "posix") return [indent(`unset ${names.join(" ")}`)];
  return forWindows(
    names.map((name) => `$env:${name} = $null`),
    names.map((name) => `set "${name}="`),
  );
}
