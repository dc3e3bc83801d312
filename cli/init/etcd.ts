import { byName, ExpectedError } from "../../runner/core/index.ts";
import { membersByPod, takeInventory } from "../../runner/platform/index.ts";
import { locateMember } from "./etcd-addresses.ts";
import { elsewhere, loginOf, loginsTo, tlsFiles, type Machines, type Reach } from "./machines.ts";
import { lookAt, mark, type Part } from "./part.ts";
import type { OptionsOf } from "../options.ts";
import type { init } from "./command.ts";

type EtcdOptions = OptionsOf<typeof init>;

type Others = Pick<Part["says"], "aws" | "kubernetes">;

/** Discovers an etcd cluster from any member, and those of its machines that no other part knows. */
export async function etcdPart(
  endpoints: readonly string[],
  options: EtcdOptions,
  { aws, kubernetes }: Others = {},
): Promise<Part> {
  const { ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY } = process.env;
  const { cacert = ETCDCTL_CACERT, cert = ETCDCTL_CERT, key = ETCDCTL_KEY } = options;
  const tls = tlsFiles({ cacert, cert, key });
  const login = etcdLogin();
  // The file is read back once it is written, and refers to this variable.
  if (login) process.env["ETCDCTL_PASSWORD"] = login.password;
  const beside = wayBeside({ aws, kubernetes }, options);
  const platform = { ...(aws && { aws }), ...(kubernetes && { kubernetes }), ...(beside && { reach: beside }) };
  const { clusterId, members, given, inPods } = await lookAt(
    { ...platform, etcd: { endpoints: [...endpoints], clusterId: "0", ...(tls && { tls }), ...login } },
    `etcd at ${endpoints.join(", ")}`,
    async (world) => {
      const inventory = await takeInventory(world, { kubernetes: kubernetes !== undefined, namespaces: "readable" });
      const byPod = membersByPod(inventory);
      // A static pod can only be hit through its machine.
      const pods = inventory.kubernetes?.pods.filter(({ uid, mirror }) => byPod.has(uid) && !mirror) ?? [];
      return {
        ...inventory.etcd!,
        inPods: pods.length === inventory.etcd!.members.length,
        given: world.environment.etcd!.endpoints,
      };
    },
  );
  const places = members.toSorted(byName).map((member) => ({ member, ...locateMember(member, members, given) }));
  const says = {
    etcd: {
      endpoints: places.map(({ url }) => url),
      clusterId,
      ...(kubernetes && (inPods || !aws) && { runsOn: inPods ? ("pods" as const) : ("hosts" as const) }),
      ...(tls && { tls }),
      ...(login && { ...login, password: "${env:ETCDCTL_PASSWORD}" }),
    },
    optIn: { tags: mark },
    limits: { instances: 1, etcdMembersDown: members.length > 2 ? 1 : 0 },
  };
  const saw = `etcd cluster ${clusterId} of ${members.length} members: ${places.map(({ member: { name } }) => name).join(", ")}${login ? `; logged in as ${login.username}, whose password is read from ETCDCTL_PASSWORD from now on` : ""}`;
  const majority = Math.floor(members.length / 2) + 1;
  const raised = inPods ? `pods to ${majority} or more, and podsOfWorkload to all` : `instances to ${majority}`;
  const allows =
    members.length > 2 && (inPods || !aws)
      ? [`one etcd member at a time; for etcd-quorum-loss, raise etcdMembersDown and ${raised}`]
      : [];
  const astray = places.filter(({ member }) => !inPods && member.instanceId === undefined);
  const hosts = [...new Set(astray.map(({ host }) => host))];
  // With `local`, what is meant for an instance of AWS would be run on this machine.
  const isOutOfReach = beside !== undefined && !beside.ssh && (aws !== undefined || elsewhere(hosts).length > 0);
  if (beside && (hosts.length === 0 || isOutOfReach)) {
    const lost =
      hosts.length === 0
        ? []
        : [
            `members on ${hosts.join(", ")}, which ${aws ? "AWS" : "Kubernetes"} doesn't list: no drill can break them; specify how to log in there with --ssh <user>@`,
          ];
    return { name: "my-etcd", saw: [saw, ...lost], allows, says: { ...says, reach: beside } };
  }

  const names = new Set(members.map(({ name }) => name));
  const machines = [...Map.groupBy(astray, ({ host }) => host)].map(([host, there]) => {
    const { name } = there[0]!.member;
    // Members may all have etcd's default name.
    const own = there.length === 1 && name !== "" && names.size === members.length ? name : host;
    return { name: own, address: host, roles: ["etcd"], tags: mark };
  });
  const reach = wayTo(machines, options);
  return {
    name: "my-etcd",
    saw: [saw, ...(await loginsTo(machines, reach))],
    allows,
    says: { ...says, machines, reach },
  };
}

function wayTo(machines: Machines, { ssh }: EtcdOptions): Reach {
  if (ssh !== undefined) return { ssh: loginOf(ssh) };
  const others = elsewhere(machines.map(({ address = "" }) => address));
  if (others.length > 0)
    throw new ExpectedError(
      `members are on ${others.join(", ")}: specify how to log in there, so that drills can break them: --ssh <user>@, or --ssh alone for your own user`,
    );
  return { local: {} };
}

/** How its machines are reached when AWS or Kubernetes list them; undefined when neither does. */
function wayBeside({ aws, kubernetes }: Others, { ssh }: EtcdOptions): Reach | undefined {
  if (aws === undefined && kubernetes === undefined) return undefined;
  if (ssh !== undefined) return { ssh: loginOf(ssh) };
  return aws === undefined ? { kubernetes: {} } : { ssm: {} };
}

/** From etcdctl's variables: `ETCDCTL_USER` is `name:password`, or only the name if `ETCDCTL_PASSWORD` is set. */
function etcdLogin(): { username: string; password: string } | undefined {
  const { ETCDCTL_USER: user, ETCDCTL_PASSWORD: password } = process.env;
  if (!user) return undefined;
  if (password) return { username: user.replace(`:${password}`, ""), password };
  const colon = user.indexOf(":");
  if (colon === -1) throw new ExpectedError(`ETCDCTL_USER is ${user}, without a password; set ETCDCTL_PASSWORD`);
  return { username: user.slice(0, colon), password: user.slice(colon + 1) };
}
