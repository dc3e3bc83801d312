import { globSync } from "node:fs";
import { join } from "node:path";

const [newest] = globSync(join(import.meta.dirname, "../programs/*/usr/sbin/nats-server"));

/**
 * What a lab with events is started with: the newer server that the set-up script has fetched. Before 2.11, one event
 * may never reach a consumer when a broker hangs, and the drill `broker-loss` says so.
 */
export const newerNats: readonly string[] = newest === undefined ? [] : ["--nats", newest];
