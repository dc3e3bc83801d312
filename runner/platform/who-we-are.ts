import { Refused, withDeadline, type Clock, type Grantor } from "../core/index.ts";
import { isDenied } from "./aws/codes.ts";
import { KubernetesFailure } from "./kubernetes/failure.ts";
import { whoAreWe } from "./kubernetes/review.ts";
import type { World } from "./world.ts";

/** Our identity on each platform; omitted if it isn't reported. */
export interface KnownAs {
  readonly aws?: string;
  readonly kubernetes?: string;
}

const deadlineMs = 5_000;

/**
 * Asks the platforms that a drill uses who we are. This is only for the record: a platform that doesn't answer, or is
 * too old to support the call, doesn't stop a run.
 */
export async function askWhoWeAre(
  world: World,
  { kubernetes }: { readonly kubernetes?: object | undefined },
  clock: Clock,
): Promise<KnownAs> {
  const [aws, user] = await Promise.all([
    world.environment.aws &&
      ifTold(clock, async (signal) => {
        const sts = await world.sts();
        if (sts.callerArn() === undefined) await sts.accountId(signal);
        return sts.callerArn();
      }),
    kubernetes && ifTold(clock, async (signal) => whoAreWe((await world.kubernetes()).connection, { signal })),
  ]);
  return { ...(aws ? { aws } : {}), ...(user ? { kubernetes: user } : {}) };
}

/** Which platform refused something for lack of a permission; none if it failed for another reason. */
export function deniedBy(error: unknown): readonly Grantor[] {
  if (error instanceof Refused) return error.deniedBy;
  if (error instanceof KubernetesFailure && error.status === 403) return ["kubernetes"];
  if (isDenied(error)) return ["aws"];
  return error instanceof Error && error.cause !== undefined ? deniedBy(error.cause) : [];
}

/** For a query that is only for the record; undefined if it gets no answer. */
export async function ifTold(
  clock: Clock,
  ask: (signal: AbortSignal) => Promise<string | undefined>,
): Promise<string | undefined> {
  try {
    return await withDeadline(clock, deadlineMs, "who we are", ask);
  } catch {
    return undefined;
  }
}
