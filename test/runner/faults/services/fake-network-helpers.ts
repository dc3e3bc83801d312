import type { Raw } from "../../../raw.ts";

export const isNetworkHelper = ({ securityContext }: Raw): boolean =>
  securityContext?.capabilities?.add?.includes("NET_ADMIN") === true;

/** The ephemeral containers that hold packet rules, without their scripts, which are tested on real kubelets. */
export class FakeNetworkHelpers {
  /** The uids of the pods that have rules. */
  readonly withRules = new Set<string>();
  /** How often each application tries to use the dependency. */
  attempts = 3;
  readonly #save: (pod: Raw) => void;

  constructor(save: (pod: Raw) => void) {
    this.#save = save;
  }

  add(pod: Raw, { name, image }: Raw): void {
    if (pod.spec.ephemeralContainers?.some((one: Raw) => one.name === name)) return;
    pod.spec = { ...pod.spec, ephemeralContainers: [...(pod.spec.ephemeralContainers ?? []), { name, image }] };
    (pod.status.ephemeralContainerStatuses ??= []).push({ name, state: { running: {} } });
    this.#save(pod);
  }

  async exec(pod: Raw, helper: string, script: string, change: (what: string, effect: () => void) => Promise<void>) {
    const { name, uid } = pod.metadata;
    const hasRules = this.withRules.has(uid);
    if (script.includes("nft -f rules")) {
      await change(`create pods/exec ${name} add rules`, () => this.withRules.add(uid));
      return { exitCode: 0, output: "" };
    }
    if (!script.includes("nft delete table"))
      return {
        exitCode: 0,
        output: hasRules ? `${this.attempts > 0 ? "took" : "idle"} it is cut off` : "not the rules are gone",
      };
    await change(`create pods/exec ${name} remove rules`, () => {
      this.withRules.delete(uid);
      pod.status.ephemeralContainerStatuses.find((one: Raw) => one.name === helper).state = {
        terminated: { exitCode: 0 },
      };
      this.#save(pod);
    });
    const output = `removed the rules${hasRules ? ` (attempts to use the dependency: ${this.attempts})` : ""}`;
    return { exitCode: this.withRules.has(uid) ? 1 : 0, output };
  }
}
