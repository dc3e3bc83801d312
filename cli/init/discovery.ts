import { BadSetting, exitCodes, ExpectedError, messageOf, realClock } from "../../runner/core/index.ts";
import { environmentSchema } from "../../runner/environment/index.ts";
import { connect, deniedBy, type World } from "../../runner/platform/index.ts";
import { howToGrant } from "../permissions/granting.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";
import type { Part } from "./part.ts";

/**
 * Looks at a part of a platform, before there is a file that names it.
 *
 * @param what it is, for people
 * @throws ExpectedError when it can't be read
 */
export async function lookAt<T>(says: Part["says"], what: string, look: (world: World) => Promise<T>): Promise<T> {
  const { data: environment, error } = environmentSchema.safeParse({ name: "init", ...says });
  if (error) throw new ExpectedError(`${what}: ${error.issues[0]!.message}`);
  const world = connect(environment, { version: version(), clock: realClock, mask, variables: process.env });
  try {
    return await look(world);
  } catch (thrown) {
    const reason = thrown instanceof BadSetting ? thrown.problem : messageOf(thrown);
    throw new ExpectedError(
      [`${what} can't be read: ${reason}`, ...(await howToGrant(deniedBy(thrown), environment))].join("\n"),
      thrown instanceof ExpectedError ? thrown.exitCode : exitCodes.inconclusive,
      { cause: thrown },
    );
  } finally {
    await world.close();
  }
}
