import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { changesMachines } from "../changes/change.ts";
import { findsProcesses, processLibrary } from "../selection/processes.ts";

const seconds = (ms: number): string => String(ms / 1000);

/** Undefined for one pause that lasts for the whole fault. */
function rhythmOf({ pause, every }: { readonly pause?: number; readonly every?: number }): string | undefined {
  if (pause === undefined || every === undefined) return undefined;
  return `for ${formatDuration(pause)} every ${formatDuration(every)}`;
}

export default changesMachines({
  name: "process-pause",
  summary: "pauses processes on machines, once or repeatedly",
  description:
    "Connections stay open, but nothing answers. With `pause` and `every`, the process alternates between hanging and running.",
  undoneBy: "resuming them",
  example: { for: "20s", select: { leader: true } },
  schema: z.strictObject({
    pause: positiveDuration
      .optional()
      .describe(
        "With `every`: how long each pause lasts, such as `300ms`. Without `pause` and `every`, one pause lasts for the whole fault",
      ),
    every: positiveDuration
      .optional()
      .describe("With `pause`: the time from the start of one pause to the start of the next, such as `1s`"),
  }),
  sparesZone: true,
  wording: { participle: "paused" },
  settings: z.object({ pause: z.number().exactOptional(), every: z.number().exactOptional() }),
  hits: "processes",
  silences: ({ pause }) => pause === undefined,

  scripts({ pause, every }, { process }) {
    const library = processLibrary(process!);
    const stop = 'while read -r pid since comm; do is_same "$pid" "$since" && kill -STOP "$pid"; done < processes';
    const goOn = 'while read -r pid since comm; do is_same "$pid" "$since" && kill -CONT "$pid"; done < processes';
    const turns = `while [ -e restore.sh ]; do ${stop}; sleep ${seconds(pause ?? 0)}; ${goOn}; sleep ${seconds((every ?? 0) - (pause ?? 0))}; done`;
    return {
      check: findsProcesses(process!),
      begin: `${library}
processes > processes
[ -s processes ]
${pause === undefined || every === undefined ? `${stop}; true` : `(${turns}) < /dev/null > /dev/null 2>&1 &\necho $! > turns`}`,
      restore: `${library}
[ -e turns ] && kill "$(cat turns)" 2>/dev/null
if [ -e processes ]; then ${goOn}; fi
echo "$(cut -d ' ' -f 3 processes 2>/dev/null | sort -u | tr '\\n' ' ')resumed"`,
      // A process that was killed while stopped, for example by a health check, does not count as resumed.
      seen: `${library}
if [ ! -e "$d/processes" ]; then
  for pid in $(pids); do
    if [ "$(state_of "$pid")" = T ]; then echo "took process $pid is stopped"; exit; fi
  done
  echo 'not all processes are running'
  exit
fi
stopped= running=
while read -r pid since comm; do
  if ! runs "$pid" "$since"; then continue; fi
  if [ "$(state_of "$pid")" = T ]; then stopped=$pid; else running=$pid; fi
done < "$d/processes"
if [ -n "$stopped" ] && { [ -z "$running" ] || [ -e "$d/turns" ]; }; then echo "took process $stopped is stopped"
elif [ -e "$d/turns" ] && is_alive "$(cat "$d/turns")"; then echo 'idle all processes are running between two pauses'
elif [ -n "$running" ]; then echo "not process $running is running"
else echo 'idle the stopped processes were killed'; fi`,
    };
  },

  how: rhythmOf,
  describe: (settings, names) =>
    `${["pause", names, rhythmOf(settings) ?? []].flat().join(" ")} (SIGSTOP; undone by SIGCONT, which the machine does itself if necessary)`,

  objections: ({ pause, every }) =>
    (pause === undefined) === (every === undefined) && (pause ?? 0) <= (every ?? 0)
      ? []
      : ["pause and every must be given together, and pause must be the shorter one"],
});
