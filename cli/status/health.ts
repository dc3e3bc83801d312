import { lackText } from "../../reports/words/gate.ts";
import { lacksOf } from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, realClock, Refused } from "../../runner/core/index.ts";
import { discover } from "../../runner/planning/index.ts";
import { connect, otherPlatform } from "../../runner/platform/index.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";
import { visibleLines } from "../terminal/visible-lines.ts";
import type { OptionsOf } from "../options.ts";
import type { status } from "./command.ts";

/**
 * `firedrill status --health`: what keeps the platform from being healthy. Touches nothing.
 *
 * @returns 0 when it is healthy, 4 otherwise
 * @throws ExpectedError when no platform is named, or it can't be read; Refused when it is not the one that the file
 *   names
 */
export async function healthCommand(options: OptionsOf<typeof status>): Promise<number> {
  const chosen = await chooseEnvironment(options);
  if (!chosen) throw new ExpectedError("specify the platform to check with --env or --lab");
  const { environment } = chosen;
  const world = connect(environment, { version: version(), clock: realClock, mask, variables: process.env });
  try {
    const { inventory, identity } = await discover(world, realClock, {
      kubernetes: environment.kubernetes !== undefined,
      namespaces: "readable",
    });
    const others = otherPlatform(environment, identity);
    if (others.length > 0) throw new Refused(others);
    const lacks = lacksOf(inventory);
    if (options.json) process.stdout.write(`${JSON.stringify({ environment: environment.name, lacks })}\n`);
    else
      process.stdout.write(
        `${visibleLines(lacks.length === 0 ? `${environment.name} is healthy` : lacks.map((lack) => `${lackText(lack)}${lack.mayBeMeant ? " (may be intentional)" : ""}`).join("\n"))}\n`,
      );
    return lacks.length === 0 ? exitCodes.held : exitCodes.inconclusive;
  } finally {
    await world.close();
  }
}
