import { findsProcesses, processLibrary, type ProcessRef } from "../selection/processes.ts";

/**
 * Shell functions for cgroup v2. `offer` enables a controller in a group, which requires enabling it in all ancestors,
 * and `take_back` undoes that. systemd only enables what its own units need.
 */
const groupLibrary = `
groups=/sys/fs/cgroup
# Prints nothing for a process that has exited.
group_of() { sed -n 's/^0:://p' "/proc/$1/cgroup" 2>/dev/null || :; }
# To BusyBox's test -w, root may write even to a read-only mount.
may_change() { true 2>/dev/null >> "$groups/cgroup.subtree_control"; }
offer() {
  at=$groups
  rest=\${2#/}
  while [ -n "$rest" ]; do
    if ! grep -qw "$1" "$at/cgroup.subtree_control"; then
      echo "+$1" > "$at/cgroup.subtree_control"
      echo "$at" >> offered
    fi
    at=$at/\${rest%%/*}
    case $rest in */*) rest=\${rest#*/} ;; *) rest= ;; esac
  done
}
take_back() { [ ! -e offered ] || sed '1!G;h;$!d' offered | while read -r at; do echo "-$1" > "$at/cgroup.subtree_control"; done 2>/dev/null; }`;

/** Shell arithmetic only has integers. */
export const perMille = (ratio: number): number => Math.round(ratio * 1_000);

interface Lowered {
  readonly process: ProcessRef;
  readonly controller: "cpu" | "memory";
  /** The file of a group that holds its limit. */
  readonly limit: string;
  /** Shell: prints the new limit, from `$group` and the current value, `$was`. */
  readonly lower: string;
  /** Shell: prints how often `$group` has been throttled so far. */
  readonly heldBack: string;
}

/**
 * Starves processes by lowering the limit of their cgroups: nothing is consumed, and other processes are unaffected.
 */
export const lowersLimit = ({ process, controller, limit, lower, heldBack }: Lowered) => ({
  check: `${findsProcesses(process)}${groupLibrary}
if [ ! -e "$groups/cgroup.controllers" ] || ! grep -qw ${controller} "$groups/cgroup.controllers"; then
  echo 'refused: it has no cgroup v2 controller for ${controller}; remove process to load the whole machine instead'
elif ! may_change; then
  echo 'refused: not allowed to change cgroups: log in as root, or as a user with passwordless sudo'
else
  for pid in $(pids); do
    own=$(group_of "$pid")
    [ -e "/proc/$pid" ] || continue
    case $own in
      / | */session-*.scope | '') echo "refused: $(cat "/proc/$pid/comm") ($pid) has no cgroup of its own; it must be a systemd service or a container" ;;
    esac
  done
fi`,

  begin: `${processLibrary(process)}${groupLibrary}
held_back() { ${heldBack}; }
for path in $(for pid in $(pids); do group_of "$pid"; done | sort -u); do
  offer ${controller} "$path"
  group=$groups$path
  was=$(cat "$group/${limit}")
  to=$(${lower})
  echo "$(held_back) $path $was" >> limits
  echo "$to" > "$group/${limit}"
  cat "$group/${limit}" >> lowered
done
[ -s limits ]`,

  // A limit that someone else has set since is kept.
  restore: `${groupLibrary}
if [ -e limits ]; then
  while read -r count path was; do
    [ -e "$groups$path/${limit}" ] || continue
    if grep -qxF "$(cat "$groups$path/${limit}")" lowered; then echo "$was" > "$groups$path/${limit}" || exit 1; else echo "someone has changed $path/${limit}: left unchanged"; fi
  done < limits
fi
take_back ${controller}
echo 'the original limit is restored'`,

  seen: `${groupLibrary}
held_back() { ${heldBack}; }
if [ -e "$d/limits" ]; then
  times=0
  while read -r count path was; do
    group=$groups$path
    limit=$(cat "$group/${limit}" 2>/dev/null)
    if [ -z "$limit" ] || ! grep -qxF "$limit" "$d/lowered"; then echo "not $path/${limit} is \${limit:-gone}"; exit; fi
    now=$(held_back 2>/dev/null)
    times=$((times + \${now:-$count} - count))
  done < "$d/limits"
  if [ "$times" -gt 0 ]; then echo "took it was throttled $times times"; else echo 'idle it stays below the lowered limit'; fi
else
  echo 'not its limit is unchanged'
fi`,
});

export interface Load {
  readonly controller: "cpu" | "memory";
  /** Shell: sets `amount`, and fails if there is nothing to take. */
  readonly size: string;
  /** Shell: caps the load through the files of its cgroup, `$grouped`. */
  readonly bounds: string;
  /** Shell without single quotes: starts background processes. `$grouped` is empty if there are no cgroups. */
  readonly work: string;
  /** Shell: prints `took …` or `not …` while the process group `$load` exists. */
  readonly seen: string;
}

const until = (condition: string): string => `tries=0
until ${condition}; do
  tries=$((tries + 1))
  [ "$tries" -lt 50 ] || { echo "timed out waiting for: ${condition.replaceAll('"', "")}"; exit 1; }
  nap
done`;

/**
 * Loads a machine with our own processes, in a cgroup that caps them. If the machine runs out of memory, the kernel
 * kills them first.
 */
export const loadsMachine = (key: string, { controller, size, bounds, work, seen }: Load) => ({
  // An empty script in brackets is a syntax error.
  check: ":",

  begin: `${groupLibrary}
${size}
grouped=
if grep -qsw ${controller} "$groups/cgroup.controllers" && may_change; then
  offer ${controller} /${key}
  grouped=$groups/${key}
  mkdir "$grouped"
  ${bounds}
fi
echo "$amount" > amount
export grouped amount
setsid /bin/sh -c '
echo 1000 > /proc/self/oom_score_adj
[ -z "$grouped" ] || echo $$ > "$grouped/cgroup.procs"
echo $$ > load.new
mv load.new load
${work}
wait' < /dev/null > /dev/null 2>&1 &
${until("[ -s load ]")}`,

  restore: `${groupLibrary}
if [ -e load ]; then kill -KILL "-$(cat load)" 2>/dev/null; fi
${until(`rmdir "$groups/${key}" 2>/dev/null || [ ! -e "$groups/${key}" ]`)}
take_back ${controller}
echo 'the load is removed'`,

  seen: `load=$(cat "$d/load" 2>/dev/null)
if [ -n "$load" ] && kill -0 "-$load" 2>/dev/null; then
${seen}
else
  echo 'not no load is running'
fi`,
});
