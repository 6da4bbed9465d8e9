// Whether a person runs this process and can answer a question. A pipeline may have a terminal too. The rule is
// wrangler's, because `deploy` must know whether wrangler will ask.

/** The variables by which wrangler recognizes most pipelines. There it answers its own questions with yes. */
const PIPELINE_VARIABLE =
  /^(?:CI(?:_APP_ID|_BUILD_ID|_BUILD_NUMBER|_NAME)?|BUILD_(?:ID|NUMBER)|CONTINUOUS_INTEGRATION|RUN_ID|GITHUB_ACTIONS|GITLAB_CI|TF_BUILD|TEAMCITY_VERSION|CODEBUILD_BUILD_ARN|CF_PAGES|WORKERS_CI)$/;

/** The parts of a process that show whether a person runs it. */
interface Surroundings {
  readonly stdin: { readonly isTTY?: boolean };
  readonly stdout: { readonly isTTY?: boolean };
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Whether this process, or wrangler as its child, would put its questions to a person. */
export function isAttended({ stdin, stdout, env }: Surroundings): boolean {
  const isPipeline = env.CI !== "false" && Object.keys(env).some((name) => env[name] && PIPELINE_VARIABLE.test(name));
  return stdin.isTTY === true && stdout.isTTY === true && !isPipeline;
}
