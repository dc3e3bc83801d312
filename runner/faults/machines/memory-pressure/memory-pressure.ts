import { z } from "zod";
import { percentage } from "../../../../scenarios/values.ts";
import { changesMachines } from "../changes/change.ts";
import { loadsMachine, lowersLimit, perMille } from "../changes/pressure.ts";

export default changesMachines({
  name: "memory-pressure",
  summary: "takes memory from machines, services or containers",
  description:
    "On a whole machine, processes hold the memory with an `oom_score_adj` of 1000, so they are among the first to be killed if it runs out. For a service or container, `memory.high` of its cgroup is lowered, which slows it down but kills nothing.",
  undoneBy: "releasing the memory",
  example: { take: "70%", for: "30s", select: { role: "etcd", pick: 1 } },
  schema: z.strictObject({
    take: percentage
      .default(0.5)
      .describe(
        "The share of the machine's available memory to take, up to 95%. With `process`, it is a share of what the process's cgroup uses",
      ),
  }),
  sparesZone: true,
  wording: { participle: "put under memory pressure" },
  settings: z.object({ take: z.number() }),
  hits: "machines or processes",
  // A kubelet evicts pods when little memory is left.
  sparesHosts: ({ take }) => take <= 0.8,

  scripts({ take }, { key, process }) {
    if (process) {
      return lowersLimit({
        process,
        controller: "memory",
        limit: "memory.high",
        lower: `echo $(($(cat "$group/memory.current") / 1000 * ${perMille(1 - take)}))`,
        heldBack: `sed -n 's/^high //p' "$group/memory.events"`,
      });
    }
    return loadsMachine(key, {
      controller: "memory",
      size: `amount=$(($(sed -n 's/^MemAvailable: *\\([0-9]*\\) kB/\\1/p' /proc/meminfo) / 1024 * ${perMille(take)} / 1000))
[ "$amount" -gt 0 ] || { echo 'there is no memory to take'; exit 1; }`,
      // Plus room for dd and its shell. Swapped-out memory would create no pressure.
      bounds: `echo "$((amount + 64))M" > "$grouped/memory.max"
  if [ -e "$grouped/memory.swap.max" ]; then echo 0 > "$grouped/memory.swap.max"; fi`,
      // dd fills a buffer and holds it as long as nothing reads it; the kernel reads at most 2 GB at once.
      work: `while [ "$amount" -gt 0 ]; do
  part=1024
  [ "$amount" -gt "$part" ] || part=$amount
  dd if=/dev/zero bs="$part"M count=1 2>/dev/null | sleep 2000000000 &
  amount=$((amount - part))
done`,
      seen: `  amount=$(cat "$d/amount")
  held=$(cat /proc/[0-9]*/status 2>/dev/null | awk -v group="$load" '/^NSpgid:/ { ours = $2 == group } /^VmRSS:/ && ours { kb += $2 } END { print int(kb / 1024) }')
  if [ "$held" -ge $((amount * 9 / 10)) ]; then echo "took $held MB are allocated"; else echo "not $held of $amount MB are allocated"; fi`,
    });
  },

  how: ({ take }) => `${percentage.encode(take)} of the memory taken`,
  describe: ({ take }, names) =>
    `take ${percentage.encode(take)} of the memory from ${names} (the machine undoes this itself if necessary)`,
  objections: ({ take }) => (take === 0 || take > 0.95 ? ["take must be more than 0% and at most 95%"] : []),
});
