import { z } from "zod";
import { duration } from "../../../../scenarios/schema.ts";
import { callFailures } from "../../../core/index.ts";
import { defineFault, inNamespaces } from "../../../kinds/index.ts";
import { routeFault, routeShape } from "../routes/route-fault.ts";

const { permissions } = routeFault;

export default defineFault({
  ...routeFault,
  name: "route-delay",
  summary: "makes the mesh delay a share of a Service's requests",
  description:
    "With a VirtualService, the mesh itself delays the requests. With an HTTPRoute, they are sent through a helper pod that firedrill starts, so they arrive with that pod's identity.",
  example: { delay: "1s", share: "20%", for: "1m", select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({
    delay: duration
      .refine((ms) => ms >= 100 && ms <= 30_000, { error: "give a delay from 100ms to 30s" })
      .default(1_000)
      .describe("How long each affected request is delayed, from 100ms to 30s"),
    ...routeShape,
  }),
  permissions: { ...permissions, rbac: [...permissions!.rbac!, inNamespaces("", ["services"], ["create"])] },
  wording: { clause: "the mesh delayed requests to {targets}" },
  traits: { hasSetup: true, failsRequests: [callFailures.noResponse, callFailures.timeout] },
});
