import { z } from "zod";
import { defineFault } from "../../../kinds/index.ts";
import { routeFault, routeShape } from "../routes/route-fault.ts";
import { errorStatus } from "../routes/rules.ts";

export default defineFault({
  ...routeFault,
  name: "route-error",
  summary: "makes the mesh fail a share of a Service's requests",
  description:
    "An HTTPRoute or VirtualService gives them status 500 before they reach the Service's pods. Linkerd never retries the errors that a route produces. So if Linkerd is set to retry status 500, a helper pod sends the errors, and those retries apply to them.",
  example: { share: "20%", for: "1m", select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject(routeShape),
  wording: { clause: "the mesh injected errors into requests to {targets}" },
  traits: { hasSetup: true, failsRequests: [String(errorStatus)] },
});
