import { retry } from "../../../undoing/index.ts";
import { kubectl } from "../../../platform/index.ts";
import { goOn, hasExited, isShieldedFrom, lookInto, meantBy, sending, shielded } from "./container-processes.ts";
import { timerSeconds, type SignalWay } from "./signal-way.ts";

/** Programs that only start and watch the one that does the work. */
const supervisors =
  /^(tini.*|.*init|catatonit|(ba|da|a)?sh|s6-svscan|runsvdir|supervisord|pilot-agent|(npm|yarn)\b.*)$/;

/** A shell in the container sends the signal. */
export const byExec: SignalWay = {
  async preflight({ pod: { namespace, name: pod }, live, container, signal }, { world }) {
    const isShared = live.spec?.shareProcessNamespace === true;
    const found = await lookInto(await world.kubernetes(), { namespace, pod, container, isShared });
    if ("refused" in found) return found;
    const shield = shielded(signal, found, isShared);
    if (shield !== undefined) return { refused: shield, isFinal: !isShared && !isShieldedFrom(signal) };
    const processes = meantBy(signal, found.processes).map(({ pid, started, name }) => ({ pid, started, name }));
    const spared = found.processes.find(
      ({ pid, name }) => pid === 1 && isShieldedFrom(signal) && !supervisors.test(name),
    )?.name;
    const notes = [
      "needs pods/exec",
      ...(spared === undefined ? [] : [`spares PID 1, ${spared}, unless via names another way`]),
      ...(signal === "STOP"
        ? [found.canSleep ? "a timer in the container ends the freeze" : "no timer, as the image has no sleep"]
        : []),
      "leaves nothing",
    ];
    return {
      target: isShared ? { isShared } : {},
      says: `through exec (${notes.join("; ")})`,
      before: { processes, ...(spared !== undefined && { spared }) },
    };
  },

  async prepare({ namespace, name: pod, container, isShared }, signal, freeze, context) {
    const client = await context.world.kubernetes();
    const command = sending(signal, isShared, freeze && timerSeconds(freeze));
    return async () => {
      const { exitCode, output } = await retry(context, () =>
        client.exec({ namespace, pod, container, command }, { signal: context.signal }),
      );
      // The shell may die with its container.
      if (exitCode !== 0 && (freeze || exitCode !== 137))
        throw new Error(`${signal} could not be sent to ${pod}: ${output || `exit code ${exitCode}`}`);
    };
  },

  async resume({ namespace, name: pod, container, isShared }, live, { world, signal }) {
    if (!live || hasExited(live, container)) return;
    const client = await world.kubernetes();
    await client.exec({ namespace, pod, container, command: goOn(isShared) }, { signal });
    const look = await lookInto(client, { namespace, pod, container, isShared }, signal);
    if ("refused" in look) throw new Error(`${pod}: ${look.refused}`);
    const still = look.processes.filter(({ state }) => state === "T");
    if (still.length > 0)
      throw new Error(`${pod}: still stopped: ${still.map(({ name, pid }) => `${name} (${pid})`).join(", ")}`);
  },

  byHand: ({ namespace, name, container, isShared }, { environment }) =>
    kubectl(environment, "-n", namespace, "exec", name, "-c", container, "--", ...goOn(isShared)),
};
