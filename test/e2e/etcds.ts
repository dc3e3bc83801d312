import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { all } from "./sample.ts";
import { noteUntested } from "../notes.ts";

interface Etcd {
  /** `etcd 3.5.30` */
  readonly name: string;
  readonly program: string;
  readonly etcdctl: string;
}

const programs = resolve(import.meta.dirname, "../programs");

/** This machine's etcd and the newer ones that the set-up script fetched, oldest first. */
export const etcds: readonly Etcd[] = [{ program: "etcd", etcdctl: "etcdctl" }, ...newerOnes()]
  .map((one) => ({
    ...one,
    name: `etcd ${/^etcd Version: (\S+)/.exec(execFileSync(one.program, ["--version"], { encoding: "utf8" }))![1]!}`,
  }))
  .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));

if (etcds.length === 1) noteUntested("newer versions of etcd", "scripts/newer-programs.sh has fetched none");

/** For slow tests: only the newest, since labs use this machine's; `npm run test:all` adds the oldest. */
export const someEtcds: readonly Etcd[] = etcds.length > 1 && all ? [etcds[0]!, etcds.at(-1)!] : [etcds.at(-1)!];

/** For messages that differ by version: this machine's and the newest; `npm run test:all` adds those between. */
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
