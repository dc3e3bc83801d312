import { z } from "zod";
import { changesMachines } from "../changes/change.ts";
import { callsShape, callWords, missesSomeFiles, tampersWith } from "../changes/traced-calls.ts";

const errors = ["EIO", "ENOSPC", "EDQUOT", "EROFS"] as const;

export default changesMachines({
  name: "disk-fail",
  summary: "makes disk calls fail for selected processes",
  description: "Each system call that is listed in `calls` returns an error and does nothing. The default is `fsync`.",
  undoneBy: "detaching `strace`",
  notes: ["It has the same needs and limits as `disk-slow`: see `firedrill explain disk-slow`."],
  example: { error: "EIO", for: "30s", select: { follower: true, pick: 1 } },
  schema: z.strictObject({
    error: z
      .enum(errors)
      .default("EIO")
      .describe("The error: a failing disk, a full one, a full quota, or one that became read-only"),
    ...callsShape,
  }),
  sparesZone: true,
  wording: { clause: "{targets} got disk errors" },
  settings: z.object({ error: z.enum(errors), ...callsShape }),
  hits: "processes",
  mayMiss: missesSomeFiles,
  scripts: (settings, place) => tampersWith(settings, `error=${settings.error}`, place),
  how: (settings) => `${callWords(settings)} failed with ${settings.error}`,
  describe: (settings, names) =>
    `make ${callWords(settings)} of ${names} fail with ${settings.error} (using strace; undone by detaching it, which the machine does itself if necessary)`,
});
