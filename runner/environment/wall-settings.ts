import { z } from "zod";
import type { ProbeSpec, Scenario, Slo } from "../../scenarios/schema.ts";
import { selectSchema } from "../../scenarios/select.ts";
import { identifier } from "../../scenarios/values.ts";

const zoneName = z
  .string()
  .min(1)
  .refine((zone) => zone !== "any", { error: "give the name of a zone: any is only allowed in select" });
const { role, tags, names, namespace, labels, owner } = selectSchema.shape;

/** Machines or pods on one side of a wall, written like `select`. */
const sideSchema = z.strictObject({
  role,
  zone: zoneName.optional().describe("A zone such as `eu-west-1a`"),
  notZone: zoneName.optional().describe("All zones but this one"),
  tags,
  names,
  namespace,
  labels,
  owner,
});
export type WallSide = z.output<typeof sideSchema>;

const port = z.int().min(1).max(65_535);

/** What must be out of reach. */
export const outOfReachSchema = z.strictObject({
  to: sideSchema.optional().describe("What is behind the wall: machines or pods, selected in the same way"),
  hosts: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe("Additional names and addresses behind the wall, such as those of a database or a load balancer"),
  ports: z
    .union([port, z.array(port).min(1)], { error: "give a port such as 5432, or a list of them" })
    .describe(
      "The ports that must not be reached. Something must be listening on them, or nothing is proved: check that with another probe, for as long as a new machine takes to start",
    ),
});

/** Walls that hold whatever a drill does, by name. */
export const wallsSchema = z.record(
  identifier,
  z
    .strictObject({
      from: sideSchema.describe("Who must not get through: machines or pods, written like `select` in a drill"),
      ...outOfReachSchema.shape,
    })
    .refine(({ to, hosts }) => to !== undefined || hosts !== undefined, {
      error: "say what must be out of reach: give to, such as { role: vault }, or hosts",
    }),
);

/** The timeout allows for a busy machine; the next check waits for the previous one. */
const pace = { every: 5_000, timeout: 30_000 };

/**
 * What every run watches besides its drill: a probe and an SLO for each wall. No probe of a drill has a space in its
 * name.
 */
export function wallsOf({
  walls = {},
}: {
  readonly walls?: z.output<typeof wallsSchema> | undefined;
}): Pick<Scenario, "probes" | "slos"> {
  const named = Object.entries(walls).map(([name, wall]) => ({ probe: `wall ${name}`, wall }));
  return {
    probes: Object.fromEntries(
      named.map(({ probe, wall: { from: select, ...outOfReach } }): [string, ProbeSpec] => [
        probe,
        { kind: "separated", ...pace, select, ...outOfReach },
      ]),
    ),
    slos: named.map(({ probe }): Slo => ({ name: `${probe} holds`, probe, always: true })),
  };
}
