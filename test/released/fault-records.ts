// fault-records-0.3.0.json is what `recordFault` returned for each case in a checkout of that version.
// fault-records-0.4.0.json has the cases for which 0.4.0 returned something else, and the example of each of its kinds.
import type { UndoRecord } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { fingerprint, type Fingerprinted } from "../../runner/planning/approval.ts";
import { platformFor, restorableState, underTest } from "../runner/faults/fault-under-test.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";

const { faults } = await loadKinds();
const web = { namespace: "shop", owner: "deployment/web" };
const fixed = { run: ["x", "off", "i-2"], undo: ["x", "on", "i-2"] };

export type Case = readonly [kind: string, spec: Record<string, unknown>, commands?: object];

export const cases: Readonly<Record<string, Case>> = {
  "command on machines": ["command", { run: "power-off", select: { role: "etcd", pick: 2 } }],
  "command on pods": ["command", { run: "power-off", select: { ...web, pick: 2 } }],
  "command without targets": ["command", { run: "a" }, { a: fixed }],
  "command with fixed targets": ["command", { run: "a" }, { a: { ...fixed, hits: { names: ["peer-2"] } } }],
  "command without an undo": ["command", { run: "a" }, { a: { run: ["x"], hits: { leader: true } } }],
  "pod-kill": ["pod-kill", { select: { ...web, pick: 2 } }],
  "pod-kill with a grace period": ["pod-kill", { graceSeconds: 0, select: { ...web, pick: "one-per-zone" } }],
  "daemon-kill": ["daemon-kill", { graceSeconds: 90, select: { owner: "daemonset/agent", pick: 2 } }],
  "rds-failover": ["rds-failover", { select: { optedIn: true } }],
  "etcd-space": ["etcd-space", { for: 30_000 }],
  "edge-rule": ["edge-rule", { acl: "shop", url: "http://shop.example.com/", select: web }],
};

/** Plans and injects a fault on a fake platform. */
export async function recordFault([kind, spec, commands]: Case) {
  const fault = faults[kind]!;
  const amended: UndoRecord[] = [];
  const aws = platformFor(fault);
  const untouched = restorableState(platformFor(fault), fault);
  const world = { ...aws.world(), ...(commands && { environment: sampleEnvironment({ commands }) }) };
  const one = underTest(fault, aws, world, undefined, { id: "f", kind });
  const plan = await one.plan(spec);
  const hash = fingerprint({
    scenario: { name: "d", slos: [] },
    environment: { name: "staging" },
    identity: {},
    plan: { zones: {}, faults: [{ ...plan, id: "f", kind }] },
    seed: 1,
  } as unknown as Fingerprinted);
  await one.inject(plan, "run-1", { amend: async (record) => void amended.push(record) });
  const recorded = { hash, undo: amended.at(-1) ?? plan.undo, marks: marksIn(aws.state()), calls: [...aws.changes] };
  return { one, plan, untouched, recorded, state: () => restorableState(aws, fault) };
}

/** A command's mark now also says where the command went. */
function asReleased(mark: object): object {
  return JSON.parse(JSON.stringify(mark).replace(String.raw`,\"programDestination\":{}`, "")) as object;
}

function marksIn(value: unknown): object[] {
  if (typeof value !== "object" || value === null) return [];
  return "firedrill:run" in value || "firedrill.dev/run" in value
    ? [asReleased(value)]
    : Object.values(value).flatMap(marksIn);
}
