// Checks of the files that aren't drills. Each returns the file's title, and none reaches a platform.
import { ExpectedError, messageOf } from "../../runner/core/index.ts";
import { parseEnvironment } from "../../runner/environment/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { loadGameday, namedIn } from "../../scenarios/gameday.ts";
import { loadSuite } from "../../scenarios/suite.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { mask } from "../terminal/output.ts";
import { chooseListedDrill, pluginsOnDemand, type KindsFor } from "../drills/drill.ts";

export const validators = {
  async suite(text: string, file: string, kinds: Kinds, env?: string): Promise<string> {
    const suite = loadSuite(text, file);
    const { kindsByEnvironment } = await import("../gate/platforms.ts");
    const kindsFor = kindsByEnvironment({ suite, file }, { own: { env }, others: new Map() }, kinds);
    await requireDrills(suite.drills, file, (drill) => kindsFor.get(drill.in)!);
    return suite.title ?? "a suite";
  },

  async "game day"(text: string, file: string, kinds: Kinds, env?: string): Promise<string> {
    const { title, drills = [], environment } = loadGameday(text, file);
    const listed = drills.flatMap(({ drill, draw, set }) =>
      [drill ?? [], draw && "drills" in draw.of ? draw.of.drills : []].flat().map((one) => ({ drill: one, set })),
    );
    const kindsFor =
      env === undefined && environment !== undefined
        ? pluginsOnDemand(kinds, { env: namedIn(file, environment) }, file)
        : pluginsOnDemand(kinds, { env });
    await requireDrills(listed, file, () => kindsFor);
    return title;
  },

  /** A pull request's check has no secrets, so those that are missing are only named. */
  async environment(text: string, file: string): Promise<string> {
    const missing: string[] = [];
    const mayLack = (key: string): boolean => missing.push(key) > 0;
    const { name } = await parseEnvironment(text, file, { variables: process.env, mask, mayLack, isStrict: true });
    return `environment ${name}${missing.length === 0 ? "" : ` (not set here: ${missing.join(", ")})`}`;
  },
};

interface Listed {
  readonly drill: string;
  readonly set: Parameters<typeof settingTexts>[0];
}

async function requireDrills<T extends Listed>(
  listed: readonly T[],
  file: string,
  kindsFor: (drill: T) => KindsFor,
): Promise<void> {
  const problems = new Set<string>();
  for (const one of listed) {
    try {
      const source = namedIn(file, one.drill);
      await chooseListedDrill(source, await kindsFor(one)(source), { set: settingTexts(one.set) });
    } catch (error) {
      if (!(error instanceof Error && "exitCode" in error)) throw error;
      problems.add(`${file}: ${messageOf(error)}`);
    }
  }
  if (problems.size > 0) throw new ExpectedError([...problems].join("\n"));
}
