import { advice, type Clock } from "../core/index.ts";
import type { Undo } from "../kinds/index.ts";
import { aimedAt, provenOther, type World } from "../platform/index.ts";

/** Where an undo goes. */
export interface Aim {
  /** Its commands and plugins go where those of the fault went. */
  readonly world: World;
  /** What a human must do, if the platform is proven not to be the fault's. */
  otherPlatform(): Promise<string | undefined>;
  /** Follows the message of a failed undo: which login its programs lacked, or which one a human has to choose. */
  explainFailure(): Promise<string>;
}

export async function aimUndo({ platforms, destination }: Undo, own: World, clock: Clock): Promise<Aim> {
  const world = destination ? await aimedAt(own, destination) : own;
  return {
    world,
    async otherPlatform() {
      const reasons = await provenOther(world, clock, platforms?.(world.environment) ?? []);
      if (destination) reasons.push(...(await (await world.programs()).otherAccount()));
      // Commands to run by hand would go to the wrong platform too.
      return reasons.length === 0
        ? undefined
        : `the undo was not run, because it would have gone to another platform: ${[...new Set(reasons)].join("; ")}. Then run ${advice("recover")}`;
    },
    async explainFailure() {
      if (!destination) return "";
      const withheld = await (await world.programs()).withheld();
      if (withheld.length > 0) return `; it may lack a login: ${withheld.join("; ")}`;
      const { kubernetes, aws } = destination;
      const account = own.environment.aws?.accountId ?? aws?.owner.match(/^\d{12}$/)?.[0];
      const places = [kubernetes && `context ${kubernetes.context}`, account && `AWS account ${account}`].filter(
        Boolean,
      );
      return places.length === 0 ? "" : `; it ran with ${places.join(" and ")}, so switch your shell there first`;
    },
  };
}
