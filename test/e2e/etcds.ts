import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { all } from "./sample.ts";

export interface Etcd {
  /** `etcd 3.5.30` */
  readonly name: string;
  readonly program: string;
  readonly etcdctl: string;
}

const programs = resolve(import.meta.dirname, "../programs");

/**
 * The versions of etcd that tests run on: this machine's, and the newer ones that the set-up script has fetched, the
 * oldest first.
 */
export const etcds: readonly Etcd[] = [{ program: "etcd", etcdctl: "etcdctl" }, ...newerOnes()]
  .map((one) => ({
    ...one,
    name: `etcd ${/^etcd Version: (\S+)/.exec(execFileSync(one.program, ["--version"], { encoding: "utf8" }))![1]!}`,
  }))
  .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));

/**
 * For tests that take long: the newest, as labs run on this machine's own; with `npm run test:all` the oldest as well.
 */
export const someEtcds: readonly Etcd[] = etcds.length > 1 && all ? [etcds[0]!, etcds.at(-1)!] : [etcds.at(-1)!];

/**
 * For what members of each version say in words of their own: this machine's and the newest; with `npm run test:all`
 * those between as well.
 */
export const outerEtcds: readonly Etcd[] = all
  ? etcds
  : etcds.filter((_, index) => index === 0 || index === etcds.length - 1);

function newerOnes(): Omit<Etcd, "name">[] {
  if (!existsSync(programs)) return [];
  return readdirSync(programs)
    .map((suite) => join(programs, suite, "usr/bin"))
    .filter((folder) => existsSync(join(folder, "etcd")))
    .map((folder) => ({ program: join(folder, "etcd"), etcdctl: join(folder, "etcdctl") }));
}
