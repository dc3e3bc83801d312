import { z } from "zod";
import { percentage } from "../../../../scenarios/values.ts";
import { changesMachines } from "../changes/change.ts";
import { loadsMachine, lowersLimit, perMille } from "../changes/pressure.ts";

export default changesMachines({
  name: "cpu-pressure",
  summary: "takes CPU time from machines, services or containers",
  description:
    "It runs busy loops on a whole machine, or lowers the cgroup limit of a service or container. Without cgroup v2 or root, the loops run at `nice` 5, and may take more or less than `take`.",
  undoneBy: "releasing the CPU",
  example: { take: "90%", for: "30s", select: { role: "etcd", pick: 1 } },
  schema: z.strictObject({
    take: percentage
      .default(0.8)
      .describe(
        "The share of the machine's CPU time to take, up to 95%. With `process`, it is a share of what the process's cgroup may use",
      ),
  }),
  sparesZone: true,
  wording: { participle: "put under CPU pressure" },
  settings: z.object({ take: z.number() }),
  hits: "machines or processes",
  sparesHosts: () => true,

  scripts({ take }, { key, process }) {
    if (process) {
      return lowersLimit({
        process,
        controller: "cpu",
        limit: "cpu.max",
        // The kernel's minimum is one millisecond.
        lower: `set -- $was
if [ "$1" = max ]; then set -- $(($(grep -c ^processor /proc/cpuinfo) * $2)) "$2"; fi
left=$(($1 * ${perMille(1 - take)} / 1000))
[ "$left" -ge 1000 ] || left=1000
echo "$left $2"`,
        heldBack: `sed -n 's/^nr_throttled //p' "$group/cpu.stat"`,
      });
    }
    return loadsMachine(key, {
      controller: "cpu",
      size: `cores=$(grep -c ^processor /proc/cpuinfo)
amount=$(((cores * ${perMille(take)} + 999) / 1000))`,
      // The weight leaves other processes, including the undo, their share even if the hypervisor gives the machine
      // less than its full CPU.
      bounds: `amount=$cores
  echo "$((cores * 100 * ${perMille(take)})) 100000" > "$grouped/cpu.max"
  echo ${Math.max(1, Math.round((100 * take) / Math.max(0.05, 1 - take)))} > "$grouped/cpu.weight"`,
      work: `less=5
[ -z "$grouped" ] || less=0
while [ "$amount" -gt 0 ]; do
  nice -n "$less" /bin/sh -c "while :; do :; done" &
  amount=$((amount - 1))
done`,
      // One process only waits for the others.
      seen: `  amount=$(cat "$d/amount")
  busy=$(cat /proc/[0-9]*/status 2>/dev/null | awk -v group="$load" '/^State:/ { state = $2 } /^NSpgid:/ && $2 == group && state != "Z" { count++ } END { print count - 1 }')
  if [ "$busy" -ge "$amount" ]; then echo "took $busy of $amount busy loops are running"; else echo "not $busy of $amount busy loops are running"; fi`,
    });
  },

  how: ({ take }) => `${percentage.encode(take)} of the CPU time taken`,
  describe: ({ take }, names) =>
    `take ${percentage.encode(take)} of the CPU time from ${names} (the machine undoes this itself if necessary)`,
  objections: ({ take }) =>
    take === 0 || take > 0.95 ? ["take must be more than 0% and at most 95%: the undo needs some CPU too"] : [],
});
