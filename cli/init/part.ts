import type { z } from "zod";
import { BadSetting, exitCodes, ExpectedError, messageOf } from "../../runner/core/index.ts";
import { environmentSchema } from "../../runner/environment/index.ts";
import { deniedBy, plainEtcdLoginRefusals, type World } from "../../runner/platform/index.ts";
import { howToGrant } from "../platform/granting.ts";
import { withWorld } from "../platform/connect.ts";

export type WrittenEnvironment = z.input<typeof environmentSchema>;

export const mark = { drills: "allowed" };

export interface Part {
  readonly name: string;
  readonly saw: readonly string[];
  /** What the file lets drills do, for the user to read before opting in. */
  readonly allows?: readonly string[];
  readonly says: Omit<WrittenEnvironment, "name">;
}

export function together(name: string, parts: readonly Part[]): WrittenEnvironment {
  const all = parts.map(({ says }) => says);
  const merged = Object.assign({}, ...all) as Part["says"];
  const optIn = Object.assign({}, ...all.map((says) => says.optIn)) as Part["says"]["optIn"];
  const limits = Object.assign({}, ...all.map((says) => says.limits)) as Part["says"]["limits"];
  return {
    ...merged,
    name,
    optIn: Object.keys(optIn!).length > 0 ? optIn : { tags: mark },
    limits: Object.keys(limits!).length > 0 ? limits : { instances: 1 },
    maxFaultMinutes: 10,
    // A Job or a worker takes no requests, and nothing is known of what AWS machines serve.
    requireRequests: merged.kubernetes ? "services" : !merged.aws,
  };
}

/**
 * Connects to a part of a platform before its file exists.
 * @param what its name in messages
 */
export async function lookAt<T>(says: Part["says"], what: string, look: (world: World) => Promise<T>): Promise<T> {
  const { data: environment, error } = environmentSchema.safeParse({ name: "init", ...says });
  if (error) throw new ExpectedError(`${what}: ${error.issues[0]!.message}`);
  if (plainEtcdLoginRefusals(environment).length > 0)
    throw new ExpectedError(
      `${what}: the password would be sent unencrypted; begin each address with https://, or accept that with http://`,
    );
  return withWorld(environment, async (world) => {
    try {
      return await look(world);
    } catch (thrown) {
      const reason = thrown instanceof BadSetting ? thrown.problem : messageOf(thrown);
      throw new ExpectedError(
        [`${what} can't be read: ${reason}`, ...(await howToGrant(deniedBy(thrown), environment))].join("\n"),
        thrown instanceof ExpectedError ? thrown.exitCode : exitCodes.inconclusive,
        { cause: thrown },
      );
    }
  });
}
