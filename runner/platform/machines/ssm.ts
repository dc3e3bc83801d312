import { MachineUnreachable, type MachineWay } from "./way.ts";
import type { SsmClient } from "../aws/index.ts";

/** Uses Systems Manager, which needs no port or key: the agent on each instance fetches its commands. */
export function reachBySsm(connect: () => Promise<SsmClient>): MachineWay {
  return {
    async run({ id, name }, script, signal) {
      const ran = await (await connect()).run(id, `(\n${script}\n) 2>&1 < /dev/null`, signal);
      if (ran.why !== undefined)
        throw new MachineUnreachable(
          `${name} can't be reached by Systems Manager: ${ran.why}; check that its agent is online`,
        );
      return ran;
    },
  };
}
