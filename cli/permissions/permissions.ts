import { stringify } from "yaml";
import { exitCodes, ExpectedError } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import {
  bindingsFor,
  inPolicies,
  policyFor,
  powersOf,
  rightsOf,
  rolesFor,
  statementsFor,
  undoRightsOf,
  unusedNarrowing,
  type Account,
  type Subject,
} from "../../runner/planning/index.ts";
import { drillsFor } from "../drills/drills-for.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { subjectOf, whoWeAre } from "./granting.ts";
import { asCloudFormation, asTerraform, policyText } from "./iam-text.ts";
import type { OptionsOf } from "../options.ts";
import type { permissions } from "./command.ts";

const optional =
  "Optional: iam:SimulatePrincipalPolicy on its own role or user, and iam:GetRole where that role has a path, let firedrill doctor check what has no dry run.";
const tighter =
  "This IAM policy is for any account and all resources, which amounts to root on any instance that it may change. With --env <file> it is restricted to the account, region and tags of an environment.";

/**
 * `firedrill permissions`: the minimal Kubernetes roles and IAM policies that drills need.
 *
 * @param drills names or paths; when empty, all catalogue drills that can run on the platform
 */
export async function permissionsCommand(
  drills: readonly string[],
  { set, json, only, env, format, serviceAccount, watchdog }: OptionsOf<typeof permissions>,
): Promise<number> {
  if (format && (json || only === "kubernetes"))
    throw new ExpectedError(
      `--format ${format} is for the IAM policy alone; leave out ${json ? "--json" : "--only kubernetes"}`,
    );
  const accounts = serviceAccount.map(accountOf);
  const kinds = await loadKinds();
  const environment = env === undefined ? undefined : (await chooseEnvironment({ env }))?.environment;
  const scenarios = await drillsFor(drills, environment, kinds, { set });
  const undoRights = undoRightsOf(scenarios, kinds, environment);
  const rights = watchdog ? undoRights : rightsOf(scenarios, kinds, { looks: true, harness: true, environment });
  const hasRoles = only !== "iam" && !format;
  const given = hasRoles && !watchdog ? rolesFor(rights) : [];
  const named: readonly Subject[] = accounts.length > 0 || given.length === 0 ? accounts : await ourselves(environment);
  const watchdogs = watchdog && accounts.length > 0 ? accounts : watchdogAccount(environment);
  const undoing = hasRoles && (watchdog || watchdogs.length > 0) ? rolesFor(undoRights, "firedrill-undo") : [];
  const roles = [...given, ...bindingsFor(given, named), ...undoing, ...bindingsFor(undoing, watchdogs)];
  const wide = policyFor(rights);
  const policies =
    only === "kubernetes"
      ? []
      : environment
        ? inPolicies(statementsFor(rights, scenarios, kinds, environment))
        : wide
          ? [wide]
          : [];
  const powers = powersOf(
    { iam: policies.length === 0 ? [] : rights.iam, rbac: roles.length === 0 ? [] : rights.rbac },
    environment,
  ).map((power) => `Beware: ${power}.`);
  const unused = environment ? unusedNarrowing(rights, environment) : [];
  const narrower =
    unused.length === 0 ? [] : [`To narrow this policy further, set ${unused.join(", ")} in the environment file.`];
  const notes = [
    ...powers,
    ...(policies.length === 0 ? [] : [...narrower, optional, ...(environment ? [] : [tighter])]),
  ];
  if (json) {
    const both = {
      kubernetes: { apiVersion: "v1", kind: "List", items: roles },
      iam: policies.length > 1 ? policies : (policies[0] ?? null),
    };
    for (const note of notes) process.stderr.write(`${note}\n`);
    process.stdout.write(`${JSON.stringify(only === undefined ? both : both[only], null, 2)}\n`);
    return exitCodes.held;
  }
  const text =
    format && policies.length > 0
      ? { terraform: asTerraform, cloudformation: asCloudFormation }[format](policies, environment?.name)
      : `${roles.map((role) => stringify(role)).join("---\n")}${policyText(policies, roles.length > 0)}`;
  process.stdout.write(
    text === "" ? "# these drills need no permissions\n" : `${text}${notes.map((note) => `# ${note}\n`).join("")}`,
  );
  return exitCodes.held;
}

/** firedrill's identity in the cluster, so that the printed bindings grant it the rights. */
async function ourselves(environment: Environment | undefined): Promise<Subject[]> {
  if (!environment?.kubernetes) return [];
  const { kubernetes: user } = await whoWeAre({
    name: environment.name,
    roles: {},
    kubernetes: environment.kubernetes,
  } as Environment);
  if (user !== undefined) return [subjectOf(user)];
  process.stderr.write(
    `these roles are not bound to anyone, as the cluster doesn't report firedrill's identity: name its service account with --service-account <namespace/name>\n`,
  );
  return [];
}

/** The watchdog in the cluster undoes what the harness breaks. */
function watchdogAccount(environment: Environment | undefined): Account[] {
  const job = environment?.kubernetes && environment.watchdog?.job;
  return job ? [{ namespace: job.namespace, name: job.serviceAccount }] : [];
}

function accountOf(text: string): Account {
  const [, namespace, name] = /^([a-z0-9][a-z0-9-]*)\/([a-z0-9][a-z0-9.-]*)$/.exec(text) ?? [];
  if (namespace === undefined || name === undefined)
    throw new ExpectedError(`--service-account ${text}: give <namespace>/<name>, such as firedrill/harness`);
  return { namespace, name };
}
