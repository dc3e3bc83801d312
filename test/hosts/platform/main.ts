// Starts the hosts for use by hand. They run until this process ends.
import { newUser, startDatabase, startGalera, startHosts, startRedis, type Hosts } from "./index.ts";

const platforms: Record<string, () => Promise<Hosts>> = {
  etcd: startHosts,
  asynchronous: () => startDatabase("asynchronous"),
  synchronous: () => startDatabase("synchronous"),
  nofailover: () => startDatabase("nofailover"),
  redis: startRedis,
  galera: startGalera,
};
const start = platforms[process.argv[2] ?? ""];
if (!start) {
  console.error(`usage: node test/hosts/platform/main.ts ${Object.keys(platforms).join("|")}`);
  process.exit(2);
}
const hosts = await start();
console.log(`The hosts are up until process ${process.pid} ends. Try:
${newUser(hosts).home}/firedrill list drills --fits
${hosts.folder}/on m1 systemctl status`);
