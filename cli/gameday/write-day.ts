import { constants, lstatSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { dayHtml } from "../../reports/gameday/html.ts";
import { dayMarkdown } from "../../reports/gameday/markdown.ts";
import { keptFrom } from "../../reports/words/day.ts";
import type { JudgedDay } from "../../runner/campaigns/index.ts";
import { messageOf, replaceFile } from "../../runner/core/index.ts";
import type { WrittenReports } from "../report/write-reports.ts";

/**
 * Writes `report.html` and `report.md` of a day. What people have filled in at the end of a `report.md` that is there
 * is kept. A file that can't be written doesn't hold up the other.
 *
 * @param folder of the day
 */
export async function writeDay(folder: string, day: JudgedDay): Promise<WrittenReports> {
  const paths: string[] = [];
  const failures: string[] = [];
  const write = async (extension: string, text: () => Promise<string>): Promise<void> => {
    const path = join(folder, `report.${extension}`);
    try {
      replaceFile(path, await text());
      paths.push(path);
    } catch (error) {
      failures.push(`${path} could not be written: ${messageOf(error)}`);
    }
  };
  await write("html", async () => dayHtml(day));
  await write("md", async () => dayMarkdown(day, await filledIn(join(folder, "report.md"))));
  return { paths, failures };
}

/** What people have written below the marker line; undefined if there is no report yet. */
async function filledIn(path: string): Promise<string | undefined> {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isFile()) return undefined;
  const text = await readFile(path, { encoding: "utf8", flag: constants.O_RDONLY | (constants.O_NOFOLLOW ?? 0) });
  const at = text.indexOf(`${keptFrom}\n`);
  return at === -1 ? undefined : text.slice(at + keptFrom.length + 1);
}
