import { z } from "zod";
import { defineFault, podSelects } from "../../../kinds/index.ts";
import { planSignals, signalling, signallingKeys } from "../containers/container-signalling.ts";
import { pickDaemons } from "../objects/pods.ts";

/** A hung daemon accepts connections but never answers. That is worse than a crash, since nothing restarts it. */
export default defineFault({
  ...signalling,
  name: "daemon-stop",
  summary: "freezes a container in a DaemonSet's pods",
  undoneBy: "sending `CONT`",
  notes: [
    "It has the same needs and limits as `STOP` in `container-signal`: see `firedrill explain container-signal`.",
  ],
  example: { for: "30s", select: { namespace: "shop", owner: "daemonset/agent", pick: 1 } },
  schema: z.strictObject(signallingKeys),
  selects: podSelects,
  wording: { participle: "frozen" },

  async prepare(spec, context) {
    const daemons = pickDaemons(spec, context);
    const where = ` on ${daemons.map(({ node }) => node).join(", ")}`;
    const { plan, state } = await planSignals(daemons, { ...spec, signal: "STOP" }, context, where);
    context.plan(plan);
    return state;
  },
});
