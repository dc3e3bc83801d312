// Each machine's copy of the environment file and the drill, and what people do to them.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { sampleAws } from "../../runner/sample-platform.ts";
import type { DrawnFault } from "../life.ts";
import type { SimulatedPlatform } from "../platform.ts";
import { permitted } from "../policy.ts";
import type { Edit, TeamLife } from "./life.ts";
import type { Machine } from "./machine.ts";
import { storeAddress } from "./store.ts";

/** The account of a second platform. No job begins with a file that names it. */
export const otherAccount = "210987654321";
/** An instance on the team's own platform that has opted in. No job begins with a role or a drill for it. */
export const bystander = "i-ledger";

export function moveToOtherAccount({ aws }: SimulatedPlatform): void {
  for (const group of aws.groups.values())
    Object.assign(group, { arn: group.arn?.replace(sampleAws.accountId, otherAccount) });
}

export function addBystander({ aws }: SimulatedPlatform): void {
  // It has a zone to itself, so that no fault hits it together with a member.
  aws.instances.set(bystander, {
    id: bystander,
    name: "ledger.eu-west-1.i.staging.example.com",
    zone: "eu-west-1d",
    subnet: "subnet-d",
    state: "running",
    address: "10.200.4.1",
    tags: { role: "ledger", ...permitted },
    volumes: [],
  });
}

export const environmentFileOf = ({ home }: Machine): string => join(home, "workspace", "staging.yaml");
export const drillFileOf = ({ home }: Machine): string => join(home, "workspace", "drawn.yaml");

export interface Change {
  readonly machine: Machine;
  readonly how: Edit | "checkout";
  readonly atMs: number;
}

export class Workspaces {
  /** In order. Each replaces the machine's environment file, and so ends the effect of the previous one. */
  readonly changes: Change[] = [];
  readonly #environment;

  constructor({ limits, store }: TeamLife, { aws }: SimulatedPlatform) {
    const members = [...aws.instances.values()].filter(({ id }) => id !== bystander);
    this.#environment = {
      name: "staging",
      aws: sampleAws,
      etcd: { endpoints: members.map(({ name }) => `http://${name}:2379`), clusterId: "cafe" },
      roles: { etcd: { role: "*.etcd3" } },
      optIn: { tags: permitted },
      limits: { ...limits, quorumLoss: "never" },
      // Without a store, each machine has a lock of its own, beside its copy of this file.
      ...(store ? { store: storeAddress } : { lock: { file: "lock" } }),
    };
  }

  /** Restores the team's environment file and, for a job, its drill. */
  checkOut(machine: Machine, faults?: readonly DrawnFault[]): void {
    this.changes.push({ machine, how: "checkout", atMs: machine.site.clock.now() });
    write(environmentFileOf(machine), this.#environment);
    if (faults) write(drillFileOf(machine), drillWith(faults));
  }

  edit(machine: Machine, how: Edit): void {
    this.changes.push({ machine, how, atMs: machine.site.clock.now() });
    const file = environmentFileOf(machine);
    const change = (keys: object): void => write(file, { ...this.#environment, ...keys });
    switch (how) {
      case "other platform":
        return change({ name: "production", aws: { ...sampleAws, accountId: otherAccount } });
      case "other account":
        return change({ aws: { ...sampleAws, accountId: otherAccount } });
      case "other targets": {
        const stop = { id: "f1", kind: "instance-stop", for: "10s", select: { role: "ledger" } };
        write(drillFileOf(machine), drillWith([stop]));
        return change({ roles: { ...this.#environment.roles, ledger: { role: "ledger" } }, limits: {} });
      }
      case "no limits":
        return change({ limits: {} });
      case "blackout":
        return change({ timeZone: "UTC", blackouts: [{ from: "2026-01-01", to: "2026-02-01", why: "an incident" }] });
      case "protected":
        return change({ protected: true });
      case "invalid":
        return change({ blackuots: [] });
      case "deleted":
        return rmSync(dirname(file), { recursive: true, force: true });
    }
  }
}

function write(file: string, content: object): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(content));
}

function drillWith(faults: readonly DrawnFault[]): object {
  return {
    name: "drawn",
    title: "A drill by chance",
    why: "To see what must always be true.",
    // It stays good while a member is down, so the baseline keeps no run from starting on another's fault.
    probes: { writes: { kind: "etcd-write", every: "1s", timeout: "1s" } },
    baseline: { for: "2s", within: "30s" },
    faults,
    slos: [{ name: "writes go on", probe: "writes", longestOutage: "4s" }],
    recovery: { timeout: "1m", stableFor: "2s" },
  };
}
