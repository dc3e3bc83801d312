import { z } from "zod";

/** Machines that no API lists. */
export const machinesSchema = z
  .array(
    z.strictObject({
      name: z.string().min(1).describe("Your name for it; without an address, this must resolve to the machine"),
      address: z.string().min(1).optional().describe("Where it is reached, and what etcd calls it"),
      zone: z.string().default("").describe("Its zone, rack or room"),
      roles: z.array(z.string().min(1)).default([]).describe("The roles by which `select: { role: … }` finds it"),
      tags: z.record(z.string(), z.string()).default({}).describe("For `select: { tags: … }`, `optIn` and `deny`"),
    }),
  )
  .min(1)
  .refine((machines) => new Set(machines.map(({ name }) => name)).size === machines.length, {
    error: "give each machine a unique name",
  });

/**
 * Docker's official busybox, by the digest of its index for all architectures: it runs as root on nodes, and a tag can
 * be moved.
 */
export const usualWayImage =
  "docker.io/library/busybox:1.37.0@sha256:a7dbc319b1438115a207e11930dc4bb3e643dcb3ec0bdd694bb36cd8fad289ec";

/** How commands get onto machines. Each way is a file in `runner/platform/machines/`: `ssh.ts` is `ssh`. */
export const reachSchema = z
  .strictObject({
    ssh: z
      .strictObject({
        user: z
          .string()
          .min(1)
          .optional()
          .describe("The login user: root, or one with passwordless `sudo`. By default whatever your `ssh` uses"),
        port: z
          .int()
          .min(1)
          .max(65_535)
          .optional()
          .describe("The port of the machines' SSH servers; by default whatever your `ssh` uses"),
        config: z.string().min(1).optional().describe("A configuration file in place of `~/.ssh/config`"),
        by: z
          .enum(["address", "name"])
          .default("address")
          .describe("What `ssh` is given: the address of a machine, or its name, if your configuration uses that"),
      })
      .optional()
      .describe("Through your system's OpenSSH client, with your configuration, agent, jump hosts and known host keys"),
    ssm: z
      .strictObject({})
      .optional()
      .describe("Through AWS Systems Manager, for `aws` instances that run its agent. Needs no open port or key"),
    kubernetes: z
      .strictObject({
        image: z.string().min(1).default(usualWayImage).describe("An image with `sh` and `nsenter`"),
        namespace: z
          .string()
          .min(1)
          .default("kube-system")
          .describe("The namespace for its pods; it must allow privileged pods"),
      })
      .optional()
      .describe(
        "For `kubernetes` nodes: through a privileged pod on each node that is hit, for the duration of the run",
      ),
    local: z
      .strictObject({})
      .optional()
      .describe("Treats every machine as this one; for trying things out, and for CI"),
  })
  .refine((ways) => Object.values(ways).filter((way) => way !== undefined).length === 1, {
    error: "give one way: ssh, ssm, kubernetes or local",
  });
