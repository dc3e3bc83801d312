import { z } from "zod";

const pattern = z.string().min(1);
const notEmpty = <T extends object>(value: T): boolean => Object.keys(value).length > 0;
const wanted = z.record(z.string(), pattern).refine(notEmpty, { error: "give at least one, or leave it out" });
const denied = z
  .record(
    z.string(),
    z.union([pattern, z.array(pattern).min(1)], { error: "give a string or a list of strings, * allowed" }),
  )
  .refine(notEmpty, { error: "give at least one, or leave it out" });
const patterns = z.array(pattern).min(1);

/** The keys of an environment file that say what may be hit. */
export const targetPolicyShape = {
  optIn: z
    .strictObject({
      tags: wanted.optional().describe("Tags that everything on AWS must have to be hit"),
      labels: wanted.optional().describe("Labels that everything in Kubernetes must have to be hit"),
    })
    .refine(notEmpty, { error: "give tags, labels or both" })
    .optional()
    .describe("Tags and labels that a target must have, all of them, to be hit; `*` matches any text"),
  deny: z
    .strictObject({
      namespaces: patterns.optional().describe("Protects the pods and workloads in them"),
      tags: denied.optional().describe("Protects instances and groups"),
      labels: denied.optional().describe("Protects pods, workloads and nodes"),
      names: patterns
        .optional()
        .describe(
          "Protects instances, groups, nodes, workloads and pods; pods also by workload, such as `deployment/web`",
        ),
    })
    .refine(notEmpty, { error: "give at least one of namespaces, tags, labels, names" })
    .optional()
    .describe("What is never hit: anything that matches at least one entry; `*` matches any text"),
};
