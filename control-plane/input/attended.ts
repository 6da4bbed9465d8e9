// Whether a person runs this process and can answer a question. A pipeline may have a terminal too. `isAttended` has
// wrangler's rule, because `deploy` must know whether wrangler will ask.

/** The environment variables by which wrangler recognizes CI, where it answers its own questions with yes. */
const PIPELINE_VARIABLE =
  /^(?:CI(?:_APP_ID|_BUILD_ID|_BUILD_NUMBER|_NAME)?|BUILD_(?:ID|NUMBER)|CONTINUOUS_INTEGRATION|RUN_ID|GITHUB_ACTIONS|GITLAB_CI|TF_BUILD|TEAMCITY_VERSION|CODEBUILD_BUILD_ARN|CF_PAGES|WORKERS_CI)$/;

interface Stream {
  readonly isTTY?: boolean;
}

/** The parts of a process that show whether a person runs it. */
interface Surroundings {
  readonly stdin: Stream;
  readonly stdout: Stream;
  readonly env: Readonly<Record<string, string | undefined>>;
}

const isPipeline = (env: Surroundings["env"]): boolean =>
  env.CI !== "false" && Object.keys(env).some((name) => env[name] && PIPELINE_VARIABLE.test(name));

/** Whether this process, or wrangler as its child, would put its questions to a person. */
export const isAttended = ({ stdin, stdout, env }: Surroundings): boolean =>
  stdin.isTTY === true && stdout.isTTY === true && !isPipeline(env);

/** Whether a person can be asked for consent. One stream at a terminal is enough: the others may go to a log. */
export const canConsent = ({ stdin, stdout, stderr, env }: Surroundings & { readonly stderr: Stream }): boolean =>
  [stdin, stdout, stderr].some(({ isTTY }) => isTTY === true) && !isPipeline(env);
