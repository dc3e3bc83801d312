import { z } from "zod";
import type { Damage, Inventory, Target } from "../../../core/index.ts";
import { defineFault, machineSelects, type FaultState, type InjectContext } from "../../../kinds/index.ts";
import { corruptionDamage, MachineUnreachable } from "../../../platform/index.ts";
import { changeKey } from "../changes/change.ts";
import { effectOfProcesses } from "../selection/hosts.ts";
import { choosePlaces, placeNames, portsByTarget, refusalsOf } from "../selection/targets.ts";
import {
  findsProcesses,
  identityLibrary,
  notRunning,
  processSchema,
  type HitProcesses,
} from "../selection/processes.ts";
import { dependents, unitLibrary } from "../selection/units.ts";
import { etcdWork, type EtcdWork } from "./etcd-work.ts";
import { killDuring, type AroundKill, type Timing } from "./timed-kill.ts";

interface ProcessesToKill extends HitProcesses {
  /** The PID, start time and name of each, at planning time. */
  readonly processes: readonly string[];
  /** Set with `during`. */
  readonly timing?: Timing;
}

/** The extra time for getting the work of `during` ready. */
const preparesWithinMs = 60_000;

export default defineFault({
  name: "process-kill",
  summary: "kills processes, for their supervisor to restart",
  description:
    "The plan shows what will restart them: a systemd unit with `Restart=`, a container with a restart policy, a kubelet, or a supervisor such as runit or Patroni. If the plan finds none of these, set `restartedBy` in the drill. For etcd members, you can set `etcd.restartedBy` in the environment instead.",
  notes: [
    "If an etcd member runs in the killed unit, or in a unit that depends on it, systemd may stop or restart that member too. The guard counts that member towards the limits and the quorum. The guard can't see that a member in a container would stop together with the unit, as with `docker run` in `ExecStart`, so it may miss a loss of quorum.",
    "With `during`, the run is inconclusive unless firedrill sees the member die while it is doing that work. A defragmentation is repeated until the kill arrives, at most 100 times. To make a compaction last long enough, firedrill first writes and deletes up to 20,000 revisions of empty keys.",
    "A kill during a defragmentation leaves a partial copy of the database, `member/snap/db.tmp.*`. etcd 3.4 and 3.5 remove it when they start; with 3.7, delete it yourself.",
  ],
  example: { process: { unit: "payments.service" }, select: { pick: 1 } },
  schema: z.strictObject({
    process: processSchema
      .optional()
      .describe("The processes on the selected machines; defaults to the selected etcd members"),
    restartedBy: z
      .string()
      .min(1)
      .optional()
      .describe("What restarts them, if the plan cannot find out, such as `a loop in our image`"),
    during: z
      .enum(["etcd-defrag", "etcd-compaction", "etcd-transactions"])
      .optional()
      .describe(
        "Starts this work on the etcd member, and kills the member at a random moment during the work. The run's seed decides the moment. If etcd has authentication enabled, `etcd-defrag` needs the etcd role `root`. `etcd-compaction` needs `etcd-history` under `allowLoss` in the environment. On a release that such a kill is known to corrupt, it needs `etcd-integrity` there",
      ),
  }),
  selects: machineSelects,
  needs: ["reach"],
  etcd: { rights: [], rightsFor: ({ during }) => (during ? etcdWork[during].rights : []) },
  sparesZone: true,
  wording: { participle: "killed" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const restartedBy = spec.restartedBy ?? (spec.process ? undefined : context.world.environment.etcd?.restartedBy);
    const work = spec.during && etcdWork[spec.during];
    const chosen = await choosePlaces(
      spec,
      context,
      { process: spec.process },
      (process) =>
        `${findsProcesses(process!)}\n${work?.trigger?.finds ?? ""}\n${findsCollateral}\n${findsRestarters(restartedBy === undefined)}`,
    );
    const { targets, places } = chosen;
    const restarters = [...new Set(places.flatMap(({ facts }) => facts["restarter"] ?? restartedBy ?? []))];
    const memberOf = (id: string) => targets.find((target) => target.id === id)?.etcdMember;
    context.plan({
      targets: targets.map((target) => ({ ...target, silenced: true })),
      says: `kill ${placeNames(chosen)}${work ? ` during ${work.name} that firedrill starts` : ""} (SIGKILL, not undone: ${restarters.length > 0 ? `${restarters.join(", ")} restarts` : "nothing was found that restarts"} ${targets.length === 1 ? "it" : "them"})`,
      ports: portsByTarget(places),
      ...effectOfProcesses(chosen, context.inventory),
      objections: [...refusalsOf(places), ...(work ? objectionsTo(work, targets) : [])],
      ...(work && { damage: damageOf(work, context.inventory) }),
      ...(work && { moment: { key: "during", says: `during ${work.name}` }, waitsMs: preparesWithinMs }),
    });
    return {
      places: places.map(({ target, machine, process, processes, footprint, facts }): ProcessesToKill => ({
        target,
        machine,
        process: process!,
        processes,
        footprint,
        services: facts["services"],
        ...(work && { timing: { memberId: memberOf(target) ?? "", share: context.rng.next(), facts } }),
      })),
    };
  },

  async inject({ during }, context) {
    const places = placesOf(context);
    if (!during) return void (await Promise.all(places.map((place) => kill(place, context))));
    const found = await Promise.all(
      places.map((place) =>
        killDuring(etcdWork[during], { ...place.timing!, machine: place.machine }, context, (around) =>
          kill(place, context, around),
        ),
      ),
    );
    context.reportMoment?.(
      found.every(({ wasRunning }) => wasRunning),
      found.map(({ says }, index) => `${places[index]!.name} ${says}`).join("; "),
    );
  },

  async isActive(_settings, context) {
    const { world, run, signal } = context;
    const machines = await world.machines();
    return Promise.all(
      placesOf(context).map(async ({ target, name, machine, processes }) => {
        const { took, says } = await machines.see(
          machine,
          { key: changeKey(run.id, target), seen: seenToEnd(processes) },
          { signal },
        );
        return { id: target, active: took, says: `${name} ${says}` };
      }),
    );
  },

  checkRecovery: (_settings, context) => notRunning(placesOf(context), context),
});

function objectionsTo(work: EtcdWork, targets: readonly Target[]): string[] {
  const others = targets.filter(({ etcdMember }) => etcdMember === undefined);
  return others.map(({ name }) => `${name} is not an etcd member, so it cannot be killed during ${work.name}`);
}

function damageOf({ name, damage, setsOff }: EtcdWork, { etcd }: Inventory): Damage[] {
  return [...(damage ? [damage] : []), ...(setsOff ? corruptionDamage(`a kill during ${name}`, setsOff, etcd) : [])];
}

/** The places of the targets that were not spared. */
function placesOf({ targets, state }: FaultState<{ readonly places: readonly ProcessesToKill[] }>) {
  return targets.map(({ id, name }) => ({ ...state.places.find(({ target }) => target === id)!, name }));
}

const each = (processes: readonly string[], work: string): string => `while read -r pid since comm; do
  ${work}
done <<'firedrill-end'
${processes.join("\n")}
firedrill-end`;

/** One call for all: a parent that outlives its children even briefly would start new ones. */
const killing = (
  processes: readonly string[],
  { before = "", after = "" }: AroundKill = {},
): string => `${identityLibrary}
there=
${each(processes, 'if runs "$pid" "$since"; then there="$there $pid"; fi')}
[ -n "$there" ] || { echo gone; exit; }
${before && `${before}\n`}kill -KILL $there && ${after ? `{\n${awaitsEnd(processes)}\n${after}\nexit\n}` : "exit"}
${each(processes, 'if runs "$pid" "$since" && ! kill -0 "$pid"; then exit 1; fi')}`;

/** A process in the middle of a system call finishes that call first. One that hangs in it is given up on. */
const awaitsEnd = (processes: readonly string[]): string =>
  each(processes, 'tries=0; while runs "$pid" "$since" && [ $((tries += 1)) -lt 1000 ]; do :; done');

/** A unit ends with its main process, but those that only require it go on until it is restarted. Needs `findsProcesses`. */
const findsCollateral = `${unitLibrary(dependents)}
for service in $services; do
  echo "$found" | grep -q "^$(related "$service" MainPID) " || continue
  if [ "$(related "$service" Restart)" = no ]; then
    units="$units $service"
    add_units $(related "$service" BoundBy,PropagatesStopTo)
  else
    add_units "$service"
  fi
done
print_collateral`;

const seenToEnd = (processes: readonly string[]): string => `${identityLibrary}
${each(processes, 'if runs "$pid" "$since"; then echo "not is still running ($comm, $pid)"; exit; fi')}
echo 'took has exited'`;

/**
 * Kills exactly these processes, never one that has reused a PID.
 *
 * @returns the output of the script
 */
async function kill(
  { target, name, machine, processes }: ProcessesToKill & { readonly name: string },
  { world, signal, strike, spareTargets, note }: InjectContext,
  around?: AroundKill,
): Promise<string> {
  const machines = await world.machines();
  const said = await strike([target], async () => {
    try {
      return await machines.act(machine, killing(processes, around), { signal });
    } catch (error) {
      if (!(error instanceof MachineUnreachable)) throw error;
      // The connection may have depended on the process that was killed.
      note(`retrying: ${error.message}`);
      return (await machines.act(machine, killing(processes), { signal })).replace("gone", "");
    }
  });
  if (said === "gone") {
    spareTargets([target], "it had already exited");
    note(`${name} exited before it could be killed`);
  }
  return said;
}

/**
 * Shell functions that find what restarts a killed process; they need `processLibrary`. `restarter <pid> <all>` prints
 * what would, if known, when all of these processes are killed at once.
 *
 * A unit or container is only restarted when its main process exits. Inits such as tini exit with their child.
 */
const restartLibrary = `
name_of() { read -r name 2>/dev/null < "/proc/$1/comm" && echo "$name"; }
is_among() { case " $2 " in *" \${1:-none} "*) ;; *) return 1 ;; esac; }
first_inside() { [ "$(awk '/^NSpid:/ && NF > 2 { print $NF }' "/proc/$1/status" 2>/dev/null)" = 1 ]; }
ends_container() {
  first_inside "$1" && return
  first=$(parent_of "$1") && first_inside "$first" || return 1
  case $(name_of "$first") in tini | docker-init | dumb-init | catatonit) ;; *) return 1 ;; esac
}
by_container() {
  ends_container "$1" || return 1
  if grep -q kubepods "/proc/$1/cgroup"; then echo 'its kubelet'; return; fi
  container=$(grep -oE '[0-9a-f]{64}' "/proc/$1/cgroup" | tail -n 1)
  [ -n "$container" ] || return 1
  for tool in docker podman nerdctl; do
    said=$($tool inspect "$container" 2>/dev/null | tr -d ' \\n\\t') || continue
    policy=$(echo "$said" | grep -oE '("RestartPolicy":\\{"Name"|restart\\.policy"):"(always|unless-stopped|on-failure)' | head -n 1)
    if [ -n "$policy" ]; then echo "$tool (restart: \${policy##*\\"})"; return; fi
  done
  return 1
}
by_unit() {
  unit=$(unit_of "$1")
  [ -n "$unit" ] && is_among "$(systemctl show --property=MainPID --value "$unit" 2>/dev/null)" "$2" || return 1
  case $(systemctl show --property=Restart --value "$unit") in always | on-failure | on-abnormal | on-abort) echo "$unit" ;; *) return 1 ;; esac
}
by_parent() {
  parent=$(name_of "$(parent_of "$1")")
  case $parent in runsv | s6-supervise | supervise | supervisord | supervise-daemo) echo "$parent" ;; *) return 1 ;; esac
}
# Patroni detaches the server that it starts, so only their unit connects the two.
by_patroni() {
  unit=$(unit_of "$1")
  [ -n "$unit" ] && [ "$(name_of "$1")" = postgres ] || return 1
  [ "$(name_of "$(systemctl show --property=MainPID --value "$unit" 2>/dev/null)")" = patroni ] && echo Patroni
}
restarter() { by_container "$1" || by_unit "$1" "$2" || by_parent "$1" || by_patroni "$1"; }`;

/** Runs after `findsProcesses`, and reports the fact `restarter`. With `refuses`, refuses if there is none. */
const findsRestarters = (refuses: boolean): string => `${restartLibrary}
all=$(echo $(pids))
restarters=
for pid in $all; do
  # It dies and is restarted with its parent.
  if is_among "$(parent_of "$pid")" "$all"; then continue; fi
  if one=$(restarter "$pid" "$all"); then
    case $restarters in *"$one"*) ;; *) restarters="$restarters\${restarters:+, }$one" ;; esac
  ${
    refuses
      ? `else
    echo "refused: found nothing that would restart $(name_of "$pid") ($pid); if something does, name it with restartedBy, or for a built-in drill with --set restarted-by=NAME"
  `
      : ""
  }fi
done
[ -z "$restarters" ] || echo "fact: restarter $restarters"`;
