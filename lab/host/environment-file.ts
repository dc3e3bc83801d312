import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { paths } from "../mounts.ts";
import { parse, stringify } from "yaml";
import { LabError, messageOf } from "../errors.ts";
import { bank, brokerHosts, brokers, edge, vault } from "../kubernetes/names.ts";

import { accountId, awsEndpoint, credentials, dnsAddress, etcdRoot, members, region, vpcCidr } from "../names.ts";
import type { ProcessRef } from "../procfs.ts";

import type { LabStatus } from "../world/status.ts";

/** Writes the lab's environment file, and returns its path. */
export function writeEnvironmentFile(path: string, status: LabStatus, lab: ProcessRef): string {
  // While the platform can't report its identity, keep the previous one.
  const before = beforeOf(path, lab);
  const environment = environmentOf(status, lab, before);
  const text = `# The platform of a firedrill lab. "firedrill lab up" overwrites this file each time: to change something, copy it, and pass the copy with --env.\n${stringify(environment)}`;
  try {
    mkdirSync(dirname(path), { recursive: true });
    // Two commands may write it at once, so each has a temporary file of its own.
    const temporary = `${path}.${process.pid}.new`;
    writeFileSync(temporary, text);
    renameSync(temporary, path);
  } catch (error) {
    throw new LabError(
      "taken",
      `the environment file can't be written: ${messageOf(error)}; change to a folder that you can write to`,
    );
  }
  return path;
}

interface Reached extends Pick<LabStatus, "name" | "clusterId" | "sshConfig"> {
  readonly etcd: { readonly auth: boolean };
  readonly kubernetes: Pick<
    NonNullable<LabStatus["kubernetes"]>,
    "kubeconfig" | "context" | "clusterUid" | "auditLog" | "specimen" | "events"
  > | null;
}

export function environmentOf(status: Reached, lab: ProcessRef, before?: Written): object {
  return {
    name: status.name === "lab" ? "lab" : `lab-${status.name}`,
    aws: { region, accountId, endpoint: awsEndpoint, credentials },
    etcd: {
      endpoints: members.map((member) => member.clientUrl),
      clusterId: status.clusterId ?? before?.etcd.clusterId ?? null,
      restartedBy: "a loop in the machine's user data",
      maxRate: "1000/s",
      ...(status.etcd.auth ? { username: etcdRoot.name, password: etcdRoot.password } : {}),
    },
    ...(status.kubernetes ? { kubernetes: kubernetesPart(status.kubernetes, before?.kubernetes?.clusterUid) } : {}),
    roles: {
      etcd: { role: "*.etcd3" },
      ...(status.kubernetes ? { master: { role: "master.k8s" }, worker: { role: "worker.k8s" } } : {}),
      ...(status.kubernetes?.specimen ? { vault: { role: vault.role } } : {}),
    },
    ...(status.sshConfig === null
      ? {}
      : { reach: { ssh: { config: status.sshConfig } }, ...(status.kubernetes?.specimen ? { walls: wallsPart } : {}) }),
    allowLoss: ["etcd-history", "etcd-integrity", "etcd-writes", "data/*", "job/*", "pod/*", "topic/*"],
    dns: { server: dnsAddress },
    ...(status.kubernetes ? { traffic: trafficPart, observers: { namespace: "default", node: paths.node } } : {}),
    ...(status.kubernetes?.events ? { events: eventsPart } : {}),
    enter: { pid: lab.pid, startTime: lab.startTime },
  };
}

const kubernetesPart = (
  { kubeconfig, context, clusterUid, auditLog }: NonNullable<Reached["kubernetes"]>,
  before: string | undefined,
) => {
  const known = clusterUid ?? before;
  return { kubeconfig, context, auditLog, ...(known === undefined ? {} : { clusterUid: known }) };
};

/**
 * In a lab with Kubernetes, drills may send traffic to every Service, machine, pod and load balancer, and through linkerd
 * to the specimen's services.
 */
const trafficPart = {
  hosts: [
    "*.svc",
    ...Object.keys(bank.replicas).flatMap((service) => [service, `${service}.${bank.namespace}`]),
    edge.host,
    `*.${region}.elb.amazonaws.com`,
    vpcCidr.replace(/\.0\.0\/16$/, ".*"),
  ],
  maxRate: "500/s",
  maxRequests: 1_000_000,
};

/** What every drill watches there: the workers must not reach the vault, neither its service nor its machines. */
const wallsPart = { vault: { from: { role: "worker" }, to: { role: vault.role }, ports: [22, vault.port] } };

const eventsPart = {
  nats: { servers: brokerHosts.map((host) => `${host}:${brokers.clientPort}`) },
  topics: ["payments.*"],
  maxRate: "500/s",
};

interface Written {
  readonly etcd: { readonly clusterId: string | null };
  readonly kubernetes?: { readonly clusterUid?: string };
  readonly enter?: ProcessRef;
}

function beforeOf(path: string, { pid, startTime }: ProcessRef): Written | undefined {
  if (!existsSync(path)) return undefined;
  const written = parse(readFileSync(path, "utf8")) as Written | null;
  return written?.enter?.pid === pid && written.enter.startTime === startTime ? written : undefined;
}

/** Removes the file of a lab that has ended, unless a later lab has written its own there. */
export function removeEnvironmentFile(lab: { readonly environmentFile?: string; readonly process: ProcessRef }): void {
  const path = lab.environmentFile;
  if (path !== undefined && beforeOf(path, lab.process)) rmSync(path, { force: true });
}
