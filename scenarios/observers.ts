import { z } from "zod";
import { selectSchema } from "./select.ts";

const { role, tags, names, pick } = selectSchema.shape;
const zone = z.string().min(1);
const error =
  "give here, each-zone, { zone: eu-west-1a }, { pods: 12 }, { machines: { role: web } }, or a list of those";

const place = z.union(
  [
    z.enum(["here", "each-zone"]),
    z.strictObject({ zone }),
    z.strictObject({ pods: z.int().min(1).max(1_000) }),
    z.strictObject({ machines: z.strictObject({ role, zone: zone.optional(), tags, names, pick }) }),
  ],
  { error },
);
export type Place = z.output<typeof place>;

/** For the kinds of probe that can ask from elsewhere. */
export const observersSchema = z
  .union([place, z.array(place).min(1)], { error })
  .optional()
  .describe(
    "Where the checks are sent from: one place, or a list. `here` is where firedrill runs. `each-zone`, `{ zone: eu-west-1a }` and `{ pods: 12 }` start temporary pods, and `{ machines: { role: web } }` starts processes on machines. Those pods and processes are called observers",
  );

export function placesOf(probe: object): readonly Place[] {
  return [(probe as { readonly observers?: Place | readonly Place[] }).observers ?? []].flat();
}

/** What it takes to start the observers of these probes. */
export function observersNeed(probes: readonly object[]): { readonly pods: boolean; readonly machines: boolean } {
  const places = probes.flatMap(placesOf).filter((one) => one !== "here");
  const machines = places.filter((one) => typeof one === "object" && "machines" in one);
  return { pods: places.length > machines.length, machines: machines.length > 0 };
}
