// Who took the place of what was hit: a new holder of a role, a new leader, or a replacement.
import { count, listedInProse } from "../../../runner/core/counts.ts";
import { roughTime } from "../../../runner/core/durations.ts";
import { isRepeat, parseFaultId } from "../../../runner/core/fault-step.ts";
import type { RunFacts } from "../../../runner/judging/index.ts";
import { slowestOfRepeats } from "../../data/repeats.ts";
import { was, type Maybe } from "../sentences.ts";
import { lengthInWords } from "../times.ts";

export function successionOf(run: RunFacts): Maybe[] {
  return [...takeovers(run), ...successors(run), newLeader(run)];
}

/** Where each role and each Lease went. The slowest takeover stands for those of a fault's repeats. */
function takeovers(facts: RunFacts): Maybe[] {
  const { failovers = [], elections = [], roles = [], faults, run } = facts;
  const takeoverMs = ({ fault, at }: (typeof failovers)[number]): number =>
    (at?.max ?? Infinity) - (faults.find(({ id }) => id === fault)?.intentMs ?? 0);
  return [
    ...slowestOfRepeats(failovers, facts, takeoverMs).map(({ fault, role, from, to, at, last }) => {
      if (to === null || !at) {
        const holders = roles.find((one) => one.role === role)?.segments.at(-1)?.holders ?? [];
        const hasKept = run.outcome !== null && holders.join() === from;
        const nobody = `nobody else was seen to take over from ${from} as the ${role}`;
        return hasKept ? `${nobody}; it had that role when the run ended` : run.outcome === "finished" && nobody;
      }
      const { began, intentMs = 0 } = faults.find(({ id }) => id === fault) ?? {};
      const startMs = Math.max(0, began?.min ?? intentMs);
      const after = lengthInWords({ min: Math.max(0, at.min - (began?.max ?? startMs)), max: at.max - startMs });
      const which = isRepeat(parseFaultId(fault), facts.scenario) ? `in the slowest repeat, ${fault}, ` : "";
      const { topic } = facts.environment.roleLookups?.[role] ?? {};
      const title = topic === undefined ? role : `${role} of ${topic}`;
      return `${which}${to} became the ${title} after ${after}${last ? `; later, ${last} took ${last === from ? "the role back" : "over"}` : ""}`;
    }),
    ...slowestOfRepeats(elections, facts, ({ leaderless }) => leaderless?.max ?? 0).map(
      ({ workload, lease, leaderless }) => {
        if (!leaderless || (leaderless.max === Infinity && leaderless.min <= 0)) return undefined;
        return leaderless.max === Infinity
          ? `${workload} still had no leader after ${roughTime(leaderless.min, "down")} (Lease ${lease})`
          : `${workload} had no leader for ${lengthInWords(leaderless)} (Lease ${lease})`;
      },
    ),
  ];
}

function newLeader({ leader: terms }: RunFacts): Maybe {
  const before = terms.findLast(({ leader, fromMs }) => leader !== null && fromMs <= 0)?.leader;
  const after = terms.at(-1)?.leader;
  return before && after && after !== before && `${after} took over from ${before} as the leader of etcd`;
}

/** What took the place of the targets that were lost. Without this, it sounds as if they had come back. */
function successors({ waterfall, targets, faults }: RunFacts): Maybe[] {
  const through = (step: string) =>
    waterfall.filter(({ steps, whole }) => whole && steps.some((one) => one.step === step && one.at));
  const nodes = new Set(faults.flatMap((fault) => fault.targets).flatMap(({ name, node }) => (node ? name : [])));
  const replaced = (noun: string, step: string): Maybe => {
    const all = through(step);
    const names = [...new Set(all.map(({ target }) => target))];
    // Machines of one group share a name, and the field Fault calls a node by another one.
    const isVague = noun === "machine" && (names.length < all.length || names.some((name) => nodes.has(name)));
    const whom = isVague ? `the lost ${all.length === 1 ? "one" : "ones"}` : listedInProse(names);
    return all.length > 0 && `${count(all.length, `new ${noun}`)} replaced ${whom}`;
  };
  const killed = new Set(faults.flatMap(({ id, undone, open }) => (undone === null && !open ? id : [])));
  const processes = targets.filter(({ kind, fault }) => kind === "process" && killed.has(fault));
  // A process that was killed several times has to have come back each time.
  const restarted = [...Map.groupBy(processes, ({ name }) => name)].flatMap(([name, kills]) =>
    kills.every(({ state }) => state === "back") ? name : [],
  );
  const started = [...new Set(through("machine running again").map(({ target }) => target))];
  return [
    started.length > 0 && `${listedInProse(started)} ${was(started.length)} started again`,
    replaced("machine", "new instance running"),
    replaced("pod", "replacement created"),
    restarted.length > 0 && `${listedInProse(restarted)} ${was(restarted.length)} restarted`,
  ];
}
