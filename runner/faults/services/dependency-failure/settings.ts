import { isIP } from "node:net";
import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { portNumber } from "../../../core/index.ts";
import { bitRate } from "../../machines/network/packet-rules.ts";

/** Names end up in scripts that run as root. */
export const hostSchema = z
  .string()
  .max(254)
  .refine((host) => /^\w[\w-]{0,62}(\.[\w-]{1,63})*\.?$/.test(host) || z.ipv6().safeParse(host).success, {
    error: "give a host name or an address without a scheme or port, such as db.example.com",
  });
export const cidrSchema = z.string().refine((cidr) => z.union([z.cidrv4(), z.cidrv6()]).safeParse(cidr).success, {
  error: "give an address range, such as 10.0.8.0/24",
});

const dependencySchema = z
  .strictObject({
    service: z
      .string()
      .regex(/^([a-z\d-]{1,63}\/)?[a-z\d-]{1,63}$/, { error: "give a Service as payments, or as bank/payments" })
      .optional()
      .describe("For pods: a Service in their namespace, or `namespace/name`"),
    host: hostSchema.optional().describe("A host name, which each target resolves for itself, or an address"),
    cidr: cidrSchema.optional().describe("A range of IPv4 or IPv6 addresses"),
    port: portNumber.optional().describe("Only this port; defaults to all"),
  })
  .refine(({ service, host, cidr }) => [service, host, cidr].filter((one) => one !== undefined).length === 1, {
    error: "give one of service, host and cidr",
  });
export type Dependency = z.output<typeof dependencySchema>;

export const failureSchema = z.strictObject({
  to: dependencySchema.describe("The dependency that fails"),
  mode: z
    .enum(["refuse", "hang", "unresolved", "slow"])
    .default("refuse")
    .describe(
      "`refuse` resets connections, `hang` drops packets, and `slow` delays or throttles them. `unresolved` resets open connections, and DNS answers that the name doesn't exist. In that mode, lookups over TCP are reset, and those over IPv6 get no answer",
    ),
  delay: positiveDuration
    .optional()
    .describe("For `slow`: how long each packet is delayed. The default is `200ms`, unless `bandwidth` is set"),
  bandwidth: bitRate.optional().describe("For `slow`: the limit in each direction, such as `64kbit`"),
  restart: z
    .boolean()
    .optional()
    .describe("For pods: kills the application once the dependency is gone, so that it has to start without it"),
  via: z
    .enum(["ephemeral-container", "network-policy"])
    .optional()
    .describe("For pods: how the dependency is taken away; defaults to the first of these that is allowed"),
  requireUse: z
    .boolean()
    .optional()
    .describe("`false` lets the drill pass even if no target tried to reach the dependency"),
});

/** As the undo record for machines has it, with the delay in milliseconds. */
export const storedFailure = z.object({ ...failureSchema.shape, delay: z.number().optional() });
export type Failure = z.output<typeof storedFailure>;

export function slownessOf({ delay, bandwidth }: Failure): Pick<Failure, "delay" | "bandwidth"> {
  return (delay ?? bandwidth) === undefined ? { delay: 200 } : { delay, bandwidth };
}

/** The first of its settings that doesn't go with the others. */
export function conflictIn(
  { to, mode, delay, bandwidth, restart, via }: Failure,
  hitsPods: boolean,
): string | undefined {
  if (mode !== "slow" && (delay ?? bandwidth) !== undefined) return "delay and bandwidth need mode: slow";
  if (mode === "unresolved" && (to.cidr !== undefined || isIP(to.host ?? "") !== 0))
    return "mode: unresolved needs a name; for addresses, use refuse or hang";
  if (mode === "unresolved" && to.port !== undefined) return "a name fails to resolve for all ports; remove to.port";
  if (via === "network-policy" && mode !== "hang") return "a NetworkPolicy can only drop packets; set mode: hang";
  if (hitsPods) return undefined;
  if (via !== undefined) return "via is for pods";
  if (to.service !== undefined) return "to.service is for pods; add select.namespace, or use to.host for machines";
  return restart ? "restart is for pods; on machines, add a process-kill after this fault" : undefined;
}

export function dependencyName({ service, host, cidr, port }: Dependency): string {
  return `${port === undefined ? "" : `port ${port} of `}${host ?? cidr ?? `Service ${service}`}`;
}

/** A clause: `connections to Service payments hang`. */
export function describeFailure(failure: Failure): string {
  const name = dependencyName(failure.to);
  const { delay, bandwidth } = slownessOf(failure);
  const slowness = [delay && `delayed by ${formatDuration(delay)}`, bandwidth && `limited to ${bandwidth}/s`];
  return {
    refuse: `connections to ${name} are refused`,
    hang: `connections to ${name} hang`,
    unresolved: `${name} does not resolve`,
    slow: `traffic to ${name} is ${slowness.filter(Boolean).join(" and ")}`,
  }[failure.mode];
}
