import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { changesMachines } from "../changes/change.ts";
import { callsShape, callWords, missesSomeFiles, tampersWith } from "../changes/traced-calls.ts";

export default changesMachines({
  name: "disk-slow",
  summary: "makes disk calls slow for selected processes",
  description: "Each system call that is listed in `calls` takes longer. The default is `fsync`.",
  undoneBy: "detaching `strace`",
  notes: [
    "The machine needs `strace`, and nothing else may be tracing the process. Tracing slows down all of its system calls. If the process is replaced, its successor is hit as well.",
    "Access through a memory mapping, `msync` and `io_uring` are not affected. For `read` and `write`, firedrill looks for the open files once a second, so it can miss files that are only open briefly. A drill that slows these calls therefore needs a probe that notices the fault, such as `http`.",
  ],
  example: { delay: "300ms", for: "30s", select: { leader: true } },
  schema: z.strictObject({
    delay: positiveDuration.default(300).describe("How much longer each call takes"),
    ...callsShape,
  }),
  sparesZone: true,
  wording: { clause: "{targets} had {its|their} disk I/O slowed down" },
  settings: z.object({ delay: z.number(), ...callsShape }),
  hits: "processes",
  mayMiss: missesSomeFiles,
  scripts: (settings, place) => tampersWith(settings, `delay_enter=${Math.round(settings.delay * 1000)}`, place),
  how: (settings) => `${callWords(settings)} delayed by ${formatDuration(settings.delay)}`,
  describe: (settings, names) =>
    `delay ${callWords(settings)} of ${names} by ${formatDuration(settings.delay)} (using strace; undone by detaching it, which the machine does itself if necessary)`,
});
