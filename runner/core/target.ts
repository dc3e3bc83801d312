import { z } from "zod";
import { flag, list, number, text } from "./shapes.ts";

export const targetSchema = z
  .object({
    kind: z.enum(["instance", "process", "member", "pod", "node", "workload", "load-balancer"]),
    name: text.describe(
      "For an instance, the first label of its Name tag, such as peer-3; otherwise its name in Kubernetes",
    ),
    host: text
      .optional()
      .describe("The full host name, if the Name tag of the instance is one; many may share the first label"),
    id: text.describe(
      "The id of an instance, the name of a machine that the environment lists, a uid in Kubernetes or an etcd member's id; for a process, its machine's id and what identifies it there",
    ),
    machine: text.optional().describe("The id of a process's machine"),
    zone: text.describe("Empty if it is in no zone, or in several"),
    roles: list(text),
    group: text.optional().describe("Its Auto Scaling Group"),
    etcdMember: text.optional().describe("The id of the etcd member it hosts"),
    etcdHost: text.optional().describe("The host at which probes reach that member, if it isn't the machine's name"),
    namespace: text.optional().describe("The namespace of a pod or a workload"),
    workload: text.optional().describe("The owner of a pod, such as deployment/web; for a workload, itself"),
    node: text.optional().describe("The Kubernetes node that a pod runs on, or that an instance hosts"),
    addresses: list(text).optional().describe("The addresses of a pod that has its own"),
    takes: number.optional().describe("How many of a workload's pods are removed"),
    tags: z.record(text, text).optional().describe("A load balancer's tags, which no inventory has"),
    survives: flag.describe("It survives the fault (it is cut off, or loses its disk), so nothing replaces it"),
    silenced: flag.describe("It does not answer while the fault lasts: it is stopped, frozen or cut off"),
    isCutOff: flag.describe("It keeps running, but cannot be reached"),
  })
  .meta({ id: "target" });

/** One thing that a fault hits. */
export type Target = Readonly<z.output<typeof targetSchema>>;
