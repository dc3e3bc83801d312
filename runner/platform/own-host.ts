// What this machine knows about itself. It never asks a metadata service, which may be blocked or somebody else's.
import { readFileSync, readlinkSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { hasCode, thisMachine } from "../core/index.ts";

export interface OwnHost {
  readonly name: string;
  /** Without loopback, which every machine has. */
  readonly addresses: readonly string[];
  /** On an EC2 instance with Nitro, also from inside a container. */
  readonly instanceId?: string | undefined;
  /** The kernel's boot id and the network namespace, as {@link printsNetworkId} prints them. */
  readonly networkId?: string | undefined;
  /** If firedrill runs in a container: the boot id of that container's host. */
  readonly hostBootId?: string | undefined;
}

export const printsNetworkId = `$(cat /proc/sys/kernel/random/boot_id 2>/dev/null) $(readlink /proc/self/ns/net 2>/dev/null)`;

/** The kernel gives it a fixed id. Any other PID namespace is a container's. */
const initialPidNamespace = "pid:[4026531836]";

export function ownHost(): OwnHost {
  const assetTag = ifReadable(() => readFileSync("/sys/devices/virtual/dmi/id/board_asset_tag", "utf8"));
  const [bootId, network] = [thisMachine().bootId, ifReadable(() => readlinkSync("/proc/self/ns/net"))];
  const interfaces = Object.values(ifReadable(networkInterfaces) ?? {}).flatMap((some) => some ?? []);
  return {
    name: hostname(),
    addresses: interfaces.map(({ address }) => address).filter((one) => !/^(127\.|::1$|fe80:|169\.254\.)/.test(one)),
    instanceId: /^i-[\da-f]+/.exec(assetTag ?? "")?.[0],
    networkId: bootId && network && `${bootId} ${network}`,
    hostBootId: ifReadable(() => readlinkSync("/proc/self/ns/pid")) === initialPidNamespace ? undefined : bootId,
  };
}

/** Other systems lack these files, and a sandbox may deny them. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, "ENOENT", "EACCES", "EPERM", "ERR_SYSTEM_ERROR")) return undefined;
    throw error;
  }
}
