// The shell of the user who runs this process, and the words of printed commands for that shell.

import { type ShellKind, wordFor } from "./shell-word.ts";

/** The parts of `process` that reveal the user's kind of shell. */
export type Host = Pick<NodeJS.Process, "platform" | "env">;

/** Git Bash and MSYS2 run on Windows, and set MSYSTEM. */
export const userShell = ({ platform, env }: Host = process): ShellKind =>
  platform === "win32" && !env.MSYSTEM ? "windows" : "posix";

/** The text as one word of a command in the user's shell. */
export const shellWord = (text: string): string => wordFor(text, userShell());

/** In Windows PowerShell, `curl` is an alias of Invoke-WebRequest, which has other options. */
export const curlFor = (shell: ShellKind = userShell()): string => (shell === "windows" ? "curl.exe" : "curl");
