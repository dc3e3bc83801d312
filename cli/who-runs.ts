import { hostname, userInfo } from "node:os";
import type { Environment } from "../runner/environment/index.ts";
import type { RunBy } from "../runner/journal/index.ts";

/** Passes the user's name to the process that has entered a platform: inside, user ids map to other names. */
export const userMarker = "FIREDRILL_INSIDE_USER";

type Platform = Pick<Environment, "enter">;

/** The CI details come from variables, and are only a claim. */
export function whoRuns(platform: Platform, variables: NodeJS.ProcessEnv): RunBy {
  const ci = ciJob(variables);
  return { user: userName(platform), host: hostname(), ...(ci && { ci }) };
}

export function userAtHost(platform?: Platform): string {
  return `${userName(platform)}@${hostname()}`;
}

/**
 * The uid if the user has no name, as in many containers.
 *
 * @param platform anybody can set the variable, so it is only trusted in a lab, the only thing that firedrill enters
 */
export function userName(platform?: Platform): string {
  const outside = platform?.enter && process.env[userMarker];
  if (outside !== undefined) return outside;
  try {
    return userInfo().username;
  } catch (error) {
    if ((error as { code?: unknown }).code !== "ERR_SYSTEM_ERROR") throw error;
    return String(process.getuid?.());
  }
}

type Job = NonNullable<RunBy["ci"]>;
type Variables = Readonly<Record<string, string | undefined>>;

/** Detects each CI system by the variables it sets for its jobs. Tekton sets none: deploy/ci/tekton-task.yaml does. */
const systems: readonly ((
  variables: Variables,
) => { name: string; job?: string | undefined; url?: string | undefined } | false)[] = [
  ({
    GITHUB_ACTIONS,
    GITHUB_REPOSITORY: repository,
    GITHUB_WORKFLOW,
    GITHUB_JOB,
    GITHUB_SERVER_URL: server,
    GITHUB_RUN_ID: run,
  }) =>
    GITHUB_ACTIONS === "true" && {
      name: "GitHub Actions",
      job: joined(repository, GITHUB_WORKFLOW, GITHUB_JOB),
      url: server && repository && run && `${server}/${repository}/actions/runs/${run}`,
    },
  ({ GITLAB_CI, CI_PROJECT_PATH, CI_JOB_NAME, CI_JOB_URL }) =>
    GITLAB_CI === "true" && { name: "GitLab", job: joined(CI_PROJECT_PATH, CI_JOB_NAME), url: CI_JOB_URL },
  ({ BUILDKITE, BUILDKITE_PIPELINE_SLUG, BUILDKITE_LABEL, BUILDKITE_BUILD_URL: url, BUILDKITE_JOB_ID: id }) =>
    BUILDKITE === "true" && {
      name: "Buildkite",
      job: joined(BUILDKITE_PIPELINE_SLUG, BUILDKITE_LABEL),
      url: url && id ? `${url}#${id}` : url,
    },
  ({ JENKINS_URL, JOB_NAME, BUILD_NUMBER, BUILD_URL }) =>
    !!JENKINS_URL && { name: "Jenkins", job: joined(JOB_NAME, BUILD_NUMBER), url: BUILD_URL },
  ({ TEKTON_TASK_RUN, TEKTON_NAMESPACE }) =>
    !!TEKTON_TASK_RUN && { name: "Tekton", job: joined(TEKTON_NAMESPACE, TEKTON_TASK_RUN) },
  ({ ARGO_WORKFLOW_NAME, ARGO_NODE_ID, ARGO_TEMPLATE }) =>
    !!(ARGO_WORKFLOW_NAME || ARGO_NODE_ID || ARGO_TEMPLATE) && {
      name: "Argo Workflows",
      job: ARGO_WORKFLOW_NAME || ARGO_NODE_ID,
    },
];

export function ciJob(variables: Variables): Job | undefined {
  for (const system of systems) {
    const found = system(variables);
    if (found)
      return { name: found.name, ...(found.job ? { job: found.job } : {}), ...(found.url ? { url: found.url } : {}) };
  }
  return undefined;
}

function joined(...parts: readonly (string | undefined)[]): string {
  return parts.filter(Boolean).join(" / ");
}
