// Refuses an argument that Git Bash has rewritten. Git Bash takes `/products/7` for a file, and passes it on as
// `C:/Program Files/Git/products/7`. The original cannot be restored safely, because `/a/b` becomes `A:/b`.

import type { EventEmitter } from "node:events";
import type { Command } from "commander";

/** Matches the options and arguments that can name files, for which the rewritten path is the right one. */
const OF_FILES = /<(?:file|folder)>$|^--sitemap |^(?:file|words)$/;

/** Matches the options that only label a change. A purge or a rollback must not fail because of its label. */
const OF_LABELS = /^--(?:reason|comment|idempotency-key) /;

/** Whether Git Bash or MSYS2, which set MSYSTEM, probably made this text from one that began with a slash. */
const isRewritten = (text: string, env: NodeJS.ProcessEnv): boolean =>
  env.MSYS_NO_PATHCONV === undefined && /^[A-Z]:\//.test(text) && (Boolean(env.MSYSTEM) || text.includes("/Git/"));

/** Checks every option and argument of `command` that is neither a file nor a label. */
export function refuseRewrittenPaths(command: Command, env: NodeJS.ProcessEnv = process.env): void {
  const check = (text: unknown): void => {
    if (typeof text !== "string" || !isRewritten(text, env)) return;
    command.error(
      `error: "${text}" is a path on this computer. Git Bash makes one of every argument that begins with a slash.\n` +
        "To prevent that, put MSYS_NO_PATHCONV=1 before the command.",
    );
  };
  for (const option of command.options.filter(({ flags }) => !OF_FILES.test(flags) && !OF_LABELS.test(flags))) {
    // This runs before the option's own parser, whose error would not name the cause.
    (command as unknown as EventEmitter).prependListener(`option:${option.name()}`, check);
  }
  if (command.registeredArguments.some((argument) => !OF_FILES.test(argument.name()))) {
    command.hook("preAction", (_command, running) => {
      if (running === command) running.args.forEach(check);
    });
  }
}
