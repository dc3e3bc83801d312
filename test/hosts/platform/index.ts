export { startDatabase, type Database, type Mode } from "./database.ts";
export { bootHosts, hostsIn, startHosts, type Hosts } from "./hosts.ts";
export * from "./layout.ts";
export { service, type Files } from "./services.ts";
export { newUser, type User } from "./user.ts";
export { galeraHealthChecks, startGalera } from "./galera.ts";
export { lostPayments, runWitnessed, type Bank } from "./payments.ts";
export { redisHealthChecks, startRedis } from "./redis.ts";
export { patroniReader } from "./patroni.ts";
