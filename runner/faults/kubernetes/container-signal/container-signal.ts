import { z } from "zod";
import { ExpectedError } from "../../../core/index.ts";
import { defineFault, pickPods, pickProxies, podSelects } from "../../../kinds/index.ts";
import { signalNames } from "../containers/container-processes.ts";
import { planSignals, signalling, signallingKeys } from "../containers/container-signalling.ts";
import { pickMemberPods } from "./etcd-pods.ts";
import { withAdvice } from "../../mesh/control-plane/advice.ts";
import { withCutOff } from "../../mesh/control-plane/blast-radius.ts";

export default defineFault({
  ...signalling,
  name: "container-signal",
  summary: "sends a signal to the processes of a container",
  undoneBy: "sending `CONT`, if the signal was `STOP`",
  notes: [
    "`via: exec` needs a shell in the image. With it, `STOP` and `KILL` reach every process except PID 1, which the kernel protects.",
    "`via: node` reaches PID 1 in any image, and needs a way to run commands on the node (`reach` in the environment file).",
    "`via: ephemeral-container` reaches PID 1 too, by ptrace. It needs `patch` on `pods/ephemeralcontainers`, which the built-in `admin` role lacks. The ephemeral container stays listed in the pod afterwards. Under Pod Security `baseline` or `restricted`, a `STOP` or `KILL` of PID 1 needs the node's `kernel.yama.ptrace_scope` to be 0 or absent.",
    "Signals other than `STOP` and `KILL` go to the main process. With `via: exec`, the drill is refused if that process has no handler for the signal. After `TERM`, `INT` or `QUIT`, the process has to exit. After `HUP`, `USR1` or `USR2`, a probe that calls a service, such as `http`, has to see an effect. If the process doesn't exit, or no effect is seen, the run is inconclusive. Pods that share their node's process namespace are refused.",
  ],
  example: { signal: "STOP", for: "30s", select: { namespace: "shop", owner: "deployment/web", pick: 1 } },
  schema: z.strictObject({
    signal: z.enum(signalNames).default("STOP").describe("The signal to send"),
    ...signallingKeys,
  }),
  selects: [...podSelects, "mesh", "etcdMember"],
  standardFailure: ({ signal, select }) => (signal === "STOP" && !select?.mesh ? "frozen" : undefined),
  traits: { wording: { clause: "a signal was sent to {targets}", lastingParticiple: "frozen" } },

  async prepare(spec, context) {
    const { mesh, etcdMember } = spec.select ?? {};
    if (mesh && etcdMember) throw ExpectedError.ofFault(spec.id, "select by mesh or by etcdMember, not both");
    const proxies = mesh && pickProxies(spec, context);
    const pods = proxies?.pods ?? (etcdMember ? pickMemberPods : pickPods)(spec, context);
    const { plan, state } = await planSignals(pods, { container: proxies?.container, ...spec }, context);
    if (!proxies) context.plan(plan);
    else if (proxies.cutOff.length > 0) context.plan(withCutOff(plan, proxies.cutOff));
    else context.plan(await withAdvice(plan, "proxy", pods, context));
    return state;
  },
});
