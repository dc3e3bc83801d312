import { z } from "zod";
import { defineFault, pickPods, podSelects } from "../kinds/index.ts";
import { signalNames, type SignalName } from "./shared/kubernetes/container-processes.ts";
import { planSignals, signalling } from "./shared/kubernetes/container-signalling.ts";

export default defineFault<{ signal: SignalName; container?: string }>({
  ...signalling,
  summary: "sends a signal to the processes of a container",
  undoneBy: "sending `CONT`, if the signal was `STOP`",
  example: { signal: "STOP", for: "30s", select: { namespace: "shop", owner: "deployment/web", pick: 1 } },
  schema: z.strictObject({
    signal: z.enum(signalNames).default("STOP").describe("The signal to send"),
    container: z.string().min(1).optional().describe("The container; defaults to the first one in the pod"),
  }),
  selects: podSelects,
  needs: ["kubernetes"],

  async plan(spec, context) {
    const { world } = context;
    const picked = pickPods(spec, context);
    return planSignals(picked, spec, world);
  },
});
