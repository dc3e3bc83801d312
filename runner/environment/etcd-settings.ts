import { z } from "zod";
import { rate } from "../../scenarios/values.ts";

/**
 * The `etcd` section of an environment file. Endpoints and the cluster id are accepted in the forms that etcdctl takes
 * and prints.
 */
export const etcdSchema = z
  .strictObject({
    endpoints: z
      .union([z.string().min(1), z.array(z.string()).min(1)], {
        error: "give a list of addresses, such as [https://peer-0.example.com:2379]",
      })
      .describe("The addresses of all members, as a list or separated by commas"),
    clusterId: z
      .string()
      .regex(/^(?:0x)?[\da-f]{1,16}$|^\d{17,20}$/i, {
        error: "give the id that etcdctl prints, in hexadecimal or in decimal",
      })
      .transform(inHexadecimal)
      .describe(
        "The id of the cluster, as `etcdctl endpoint status -w fields` prints it; checked before anything is touched",
      ),
    prefix: z.string().min(1).default("firedrill/").describe("All keys that drills write begin with this"),
    maxRate: rate.optional().describe("The limit for all `etcd-consistency` probes together; by default `200/s`"),
    tls: z
      .strictObject({
        ca: z.string().optional().describe("A PEM file with the CA that signed the member certificates"),
        cert: z.string().optional().describe("A PEM file with the client certificate"),
        key: z.string().optional().describe("A PEM file with its private key"),
      })
      .optional()
      .describe("Certificates, as for `etcdctl`"),
    username: z.string().optional().describe("A user with the role `root`, if the cluster has authentication"),
    password: z.string().optional().describe("The password of that user"),
  })
  .transform((etcd, context) => {
    const isList = Array.isArray(etcd.endpoints);
    const endpoints = [etcd.endpoints].flat().flatMap((text, index) => {
      const parts = text.split(",").map((part) => part.trim());
      return parts.map((part) => {
        const endpoint = endpointOf(part, etcd.tls !== undefined);
        if (typeof endpoint === "string") return endpoint;
        context.addIssue({
          code: "custom",
          path: ["endpoints", ...(isList ? [index] : [])],
          message: endpoint.problem,
        });
        return part;
      });
    });
    return { ...etcd, endpoints };
  });

/** Adds a missing scheme: https if certificates are configured, otherwise http. */
function endpointOf(text: string, hasTls: boolean): string | { readonly problem: string } {
  const scheme = /^(.*?):\/\//.exec(text)?.[1]?.toLowerCase();
  if (scheme !== undefined && scheme !== "http" && scheme !== "https") {
    return { problem: `${scheme}:// is not supported; give http://, https://, or just the address` };
  }
  const endpoint = scheme === undefined ? `${hasTls ? "https" : "http"}://${text}` : text;
  const hasPort = scheme !== undefined || /:\d+\/?$/.test(text);
  if (URL.canParse(endpoint) && hasPort) return endpoint;
  return { problem: "give host and port, such as peer-0.example.com:2379, and IPv6 in brackets: [::1]:2379" };
}

/** An id with more than 16 digits can only be decimal. */
function inHexadecimal(id: string): string {
  return /^\d{17,}$/.test(id) ? BigInt(id).toString(16) : id.toLowerCase().replace(/^0x/, "");
}
