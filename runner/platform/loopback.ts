import { BlockList, isIP } from "node:net";
import { hostOf } from "./etcd/address.ts";

const loopback = new BlockList();
loopback.addSubnet("127.0.0.0", 8);
loopback.addAddress("::1", "ipv6");

/** Whether what is sent there never leaves this machine. */
export function isLoopback(url: URL): boolean {
  const host = hostOf(url);
  const family = isIP(host);
  return family === 0 ? /^(.+\.)?localhost$/.test(host) : loopback.check(host, family === 6 ? "ipv6" : "ipv4");
}
