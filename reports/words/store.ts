import { advice } from "../../runner/core/advice.ts";
import { count, listed } from "../../runner/core/counts.ts";
import { was } from "./sentences.ts";

export const storeWords = {
  uploaded: (records: number, where: string) => `uploaded ${count(records, "record")} to ${where}`,
  alreadyThere: (records: number) => `${records} ${was(records)} already there`,
  ofOthers: (records: number) => `${records} from other environments ${was(records)} left out`,
  notUploaded: (folder: string, why: string) => `warning: ${folder} was not uploaded: ${why}`,
  postponed: (out: string, why: string) =>
    `warning: the upload failed: ${why}. The runs are still in ${out}, and the next run there uploads them; or use ${advice("history --upload", out)}`,
  onlyLocal: (why: string) => `the team's runs are missing here, because ${why}`,
  unreadable: (runs: readonly string[]) =>
    `${count(runs.length, "run")} in the store can't be read: ${listed(runs, 3)}`,
  notShared: (why: string) => `runs can't be shared: ${why}`,
  killsUnknown: (why: string) => `betweenKills can't be checked: ${why}`,
};
