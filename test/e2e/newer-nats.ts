import { globSync } from "node:fs";
import { join } from "node:path";

const [newest] = globSync(join(import.meta.dirname, "../programs/*/usr/sbin/nats-server"));

/**
 * The flags that make a lab use the newer server from the set-up script. Before 2.11, an event may never reach a
 * consumer when a broker hangs, which `broker-loss` reports.
 */
export const newerNats: readonly string[] = newest === undefined ? [] : ["--nats", newest];
