import { commandLines, ErrorWithHints, outputOf, realClock, type Grantor } from "../../runner/core/index.ts";
import { inCluster, type Environment } from "../../runner/environment/index.ts";
import { lookActions, policyFor, type Subject } from "../../runner/planning/index.ts";
import { nodeInventoryRules } from "../../runner/kinds/index.ts";
import {
  askWhoWeAre,
  awsCommand,
  deniedBy,
  kubectlAsAdministrator,
  type KnownAs,
} from "../../runner/platform/index.ts";
import { shellWords } from "../terminal/arguments.ts";
import { withVerifiedWorld } from "./inspect.ts";

/**
 * Rethrows an error, adding the commands that grant whatever was denied.
 *
 * @param drill as `firedrill permissions` takes it; omitted if read access is enough
 */
export async function withHowToGrant(
  error: unknown,
  environment: Environment,
  drill?: readonly string[],
): Promise<never> {
  const lines = await howToGrant(deniedBy(error), environment, drill);
  throw lines.length === 0 ? error : new ErrorWithHints(error, lines);
}

/** One command per service that denied access, for an administrator to run. */
export async function howToGrant(
  by: readonly Grantor[] = [],
  environment: Environment,
  drill?: readonly string[],
): Promise<string[]> {
  if (by.length === 0) return [];
  const { aws, kubernetes } = await whoWeAre(environment);
  const what = drill ? "everything it needs" : "read access";
  return by.map(
    (one) =>
      `to grant ${what}:${one === "aws" ? atAws(aws, environment, drill) : atKubernetes(kubernetes, environment, drill)}`,
  );
}

export async function whoWeAre(environment: Environment): Promise<KnownAs> {
  return withVerifiedWorld(environment, (world) => askWhoWeAre(world, environment, realClock));
}

export function subjectOf(user: string): Subject {
  const [, namespace, name] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user) ?? [];
  return namespace === undefined || name === undefined ? { user } : { namespace, name };
}

function atKubernetes(
  user: string | undefined,
  environment: Environment,
  drill: readonly string[] | undefined,
): string {
  const subject = subjectOf(user ?? "<user>");
  if (drill) {
    // Only in its pod can firedrill find out by itself who it is.
    const account =
      environment.kubernetes?.kubeconfig === inCluster && "namespace" in subject
        ? ["--service-account", `${subject.namespace}/${subject.name}`]
        : [];
    // Unlike apply, this keeps what was granted for earlier drills.
    return commandLines(
      `${shellWords(["firedrill", "permissions", ...drill, ...account])} | ${kubectlAsAdministrator(environment, "auth", "reconcile", "-f", "-")}`,
    );
  }
  const resources = nodeInventoryRules.flatMap(({ apiGroups: [group], resources: some }) =>
    some.map((one) => (group === "" ? one : `${one}.${group}`)),
  );
  const whom = "user" in subject ? `--user=${subject.user}` : `--serviceaccount=${subject.namespace}:${subject.name}`;
  const role = kubectlAsAdministrator(
    environment,
    "create",
    "clusterrole",
    "firedrill-look",
    "--verb=get,list",
    `--resource=${[...new Set(resources)].join()}`,
  );
  return commandLines(
    role,
    kubectlAsAdministrator(
      environment,
      "create",
      "clusterrolebinding",
      "firedrill-look",
      "--clusterrole=firedrill-look",
      whom,
    ),
  );
}

function atAws(arn = "", environment: Environment, drill: readonly string[] | undefined): string {
  const printed = drill && shellWords(["firedrill", "permissions", ...drill, "--only", "iam", "--json"]);
  const look = JSON.stringify(policyFor({ iam: lookActions }));
  const policy = printed ?? look;
  // No IAM command takes a name's path, and a role's session doesn't include it.
  const [, user] = /:user\/(?:.*\/)?([^/]+)$/.exec(arn) ?? [];
  const [, role] = /:assumed-role\/([^/]+)/.exec(arn) ?? [];
  if (/:root$/.test(arn))
    return ` nobody in this account can: these are the credentials of its root user, which only policies of the organization can restrict. Use a role, with this policy: ${policy}`;
  const [, permissionSet] = /^AWSReservedSSO_(.+)_[0-9a-f]+$/.exec(role ?? "") ?? [];
  if (permissionSet !== undefined)
    return ` in IAM Identity Center, add this policy to the permission set ${permissionSet}: ${policy}`;
  const name = user ?? role;
  if (name === undefined) return ` give ${arn || "these credentials"} this policy: ${policy}`;
  const one = user === undefined ? "role" : "user";
  const words = [
    "iam",
    `put-${one}-policy`,
    `--${one}-name`,
    name,
    "--policy-name",
    `firedrill-${drill ? nameOf(drill[0]!) : "look"}`,
    "--policy-document",
  ];
  return commandLines(awsCommand(environment, ...words, printed === undefined ? look : outputOf(printed)));
}

/** From a drill's name or file: IAM allows letters, digits and a few symbols. */
function nameOf(drill: string): string {
  return drill
    .replace(/^.*\//, "")
    .replace(/\.ya?ml$/, "")
    .replaceAll(/[^\w+=,.@-]/g, "-")
    .slice(0, 100);
}
