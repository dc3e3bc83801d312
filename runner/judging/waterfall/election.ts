import type { Bar, Target } from "../../core/index.ts";
import { faultBar } from "../history.ts";
import type { Outage } from "../judged-run.ts";
import type { FaultHistory, StreamHistory } from "../run-history.ts";
import { isOf, notSeen, stepOf, type Step, type WaterfallInput } from "./steps.ts";

/** Who led, and when writes were acknowledged again. That needs a leader, so each of the two bounds the other. */
export function electionSteps(target: Target, fault: FaultHistory, begun: Bar, input: WaterfallInput): Step[] {
  const steps = [...leaderSteps(target, fault, input), ...firstWrite(begun, input)];
  const elected = steps.find(({ step }) => step === "leader elected")?.at;
  const written = writesDown(begun, input)?.end;
  if (!elected || !written || elected.min > written.max) return steps;
  const bounded: Readonly<Record<string, Bar>> = {
    "leader elected": { min: elected.min, max: Math.min(elected.max, written.max) },
    "first write": { min: Math.max(elected.min, written.min), max: written.max },
  };
  return steps.map((one) => ({ ...one, at: bounded[one.step] ?? one.at }));
}

/** Where the cluster's leader was among the fault's targets, or went away after it for no other fault's sake. */
function leaderSteps(target: Target, fault: FaultHistory, { milestones, faults }: WaterfallInput): Step[] {
  const begun = faultBar(fault);
  const changes = milestones.filter(({ facet }) => facet === "leader");
  const before = changes.findLast(({ seen }) => seen < begun.min);
  const lost = changes.find(({ seen, state }) => seen >= begun.min && state !== before?.state);
  if (!lost) return [];
  const next = faults.find(({ intentMs }) => intentMs > fault.intentMs);
  const led = before !== undefined && isOf(before.state, target);
  const ledHere = before !== undefined && fault.targets.some((one) => isOf(before.state, one));
  const ledElsewhere =
    before !== undefined && !ledHere && faults.some((other) => other.targets.some((one) => isOf(before.state, one)));
  if (!ledHere && (ledElsewhere || (next && lost.seen > next.intentMs))) return [];

  const elected = changes.find(({ seen, state }) => seen >= lost.seen && state !== "none");
  const term = elected?.detail?.["term"];
  return [
    stepOf(
      "leader lost",
      lost,
      begun,
      "etcd",
      led ? { code: "was-leader" } : lost.state === "none" ? undefined : { code: "always-a-leader" },
    ),
    stepOf(
      "leader elected",
      elected,
      begun,
      "etcd",
      elected && { code: "elected", leader: elected.state, ...(typeof term === "number" && { term }) },
    ),
  ];
}

/** When writes were acknowledged again, by the first probe that writes. */
function firstWrite(begun: Bar, input: WaterfallInput): Step[] {
  const writes = writesOf(input);
  if (!writes) return [];
  const outage = writesDown(begun, input);
  if (outage) {
    return [{ step: "first write", at: outage.end, source: "etcd", ...(!outage.end && { remark: notSeen }) }];
  }
  const first = writes.observations.toArray().find(({ start, value }) => start >= begun.max && value === "good");
  if (!first) return [{ step: "first write", at: null, source: "etcd", remark: notSeen }];
  return [
    {
      step: "first write",
      at: { min: first.start, max: first.end },
      source: "etcd",
      remark: { code: "writes-went-on" },
    },
  ];
}

function writesOf({ probes }: WaterfallInput): StreamHistory | undefined {
  return probes.find(({ kind }) => kind === "etcd-write")?.streams[0];
}

/** An outage belongs to the fault when it was under way once that had taken effect, or began within a second after. */
function writesDown(begun: Bar, input: WaterfallInput): Outage | undefined {
  return writesOf(input)?.outages.find(
    ({ start, end }) => (end?.max ?? Infinity) > begun.max && start.min <= begun.max + 1_000,
  );
}
