import type { Environment } from "../environment/index.ts";
import type { Rights } from "./permissions.ts";

/**
 * What these permissions allow far beyond a drill, where no condition can prevent it: one sentence each, for whoever
 * grants or approves them.
 */
export function powersOf({ iam, rbac }: Pick<Rights, "iam" | "rbac">, environment: Environment | undefined): string[] {
  return [...onAws(iam, environment?.aws?.passRoles), ...inCluster(rbac)];
}

function onAws(iam: Rights["iam"], roles: readonly string[] | undefined): string[] {
  const sentences = {
    "ssm:SendCommand": "ssm:SendCommand gives root on every instance it is allowed for, and the role of that instance",
    "ec2:RunInstances":
      "ec2:RunInstances with a custom launch template gives root on new machines, in any subnet and from any image",
    "iam:PassRole": roles
      ? `iam:PassRole gives such machines, and so whoever holds it, all permissions of ${roles.join(", ")}`
      : "iam:PassRole is as powerful as the roles it covers, so it is printed only for those under aws.passRoles in the environment file; name the roles of your launch templates there, if they have any",
    "fis:StartExperiment": "fis:StartExperiment acts with all permissions of the role that the template names",
  };
  return Object.entries(sentences).flatMap(([action, sentence]) => (iam.includes(action) ? [sentence] : []));
}

/** Whoever decides what a pod runs has that pod's privileges. */
const runsCode = /^(?:patch (?:pods|deployments|statefulsets|daemonsets)|create (?:pods\/exec|jobs))$/;

function inCluster(rbac: Rights["rbac"]): string[] {
  return [...Map.groupBy(rbac, ({ namespace }) => namespace)].flatMap(([namespace, rules]) => {
    const where = namespace === undefined ? "in every namespace" : `in namespace ${namespace}`;
    const rights = rules.flatMap(({ resource, verbs }) => verbs.map((verb) => `${verb} ${resource}`));
    const ofChaosMesh = rules.some(({ apiGroup }) => apiGroup === "chaos-mesh.org")
      ? [`Chaos Mesh objects ${where} are carried out by its daemon, which is root on every node`]
      : [];
    if (rights.includes("create pods")) {
      const remedy =
        namespace === "kube-system"
          ? "; give reach.kubernetes.namespace a namespace of its own, away from the cluster's controllers"
          : "";
      return [`create pods ${where} gives root on every node, and any service account there${remedy}`, ...ofChaosMesh];
    }
    const running = rights.filter((right) => runsCode.test(right));
    return [
      ...(running.length === 0
        ? []
        : [
            `${running.join(", ")} ${where} can run any code as the service accounts there, and as root on nodes where privileged pods are allowed`,
          ]),
      ...ofChaosMesh,
    ];
  });
}
