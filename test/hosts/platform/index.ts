export { startDatabase, type Database, type Mode } from "./database.ts";
export { bootHosts, startHosts, type Hosts } from "./hosts.ts";
export * from "./layout.ts";
export { service, type Files } from "./services.ts";
export { newUser, type User } from "./user.ts";
