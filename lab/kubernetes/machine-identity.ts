import { instanceMetadata } from "../instance-metadata.ts";
import { pause } from "./kubelet/pause.ts";

const retryMs = 500;

/** Who a master is. */
export interface MachineIdentity {
  readonly address: string;
  readonly hostname: string;
  readonly zone: string;
  readonly region: string;
}

/** Asks the metadata service until it answers: a machine boots before the network it needs is ready. */
export async function machineIdentity(log: (line: string) => void): Promise<MachineIdentity> {
  const patiently = async (path: string): Promise<string> => {
    for (;;) {
      try {
        return await instanceMetadata(path);
      } catch (error) {
        log(`metadata: ${error instanceof Error ? error.message : String(error)}`);
        await pause(retryMs);
      }
    }
  };
  return {
    address: await patiently("local-ipv4"),
    hostname: await patiently("local-hostname"),
    zone: await patiently("placement/availability-zone"),
    region: await patiently("placement/region"),
  };
}
