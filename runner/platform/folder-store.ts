import { hash, randomUUID } from "node:crypto";
import { constants, type Stats } from "node:fs";
import { chmod, chown, mkdir, open, readdir, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { privateFile, privateFolder, type Clock } from "../core/index.ts";
import { NoSuchStore, type SharedStore, type StoredObject } from "./store.ts";
import { moved, notEmpty, swapFile, unless } from "./swap-file.ts";

/**
 * The latest call on each folder. A call on a dead mount blocks one of Node's four threads for files, which the journal
 * and so the undo need too: only one call is made at a time.
 */
const queues = new Map<string, Promise<unknown>>();

/** A store in a folder that users or machines share. Whoever may write to the folder may change what is in it. */
export function folderStore(root: string, clock: Clock): SharedStore {
  const queued = <T>(signal: AbortSignal, work: (access: Stats) => Promise<T>): Promise<T> => {
    const call = Promise.allSettled([queues.get(root)]).then(async () => {
      signal.throwIfAborted();
      // Creating it would give a machine that lacks the mount a lock of its own.
      const access = await unless(["ENOENT"], stat(root));
      if (!access?.isDirectory()) throw new NoSuchStore("there is no such folder; mount or create it");
      return work(access);
    });
    queues.set(root, call);
    return call;
  };
  return {
    where: root,
    get: (key, signal) => queued(signal, () => read(join(root, key))),
    list: (prefix, _page, signal) =>
      queued(signal, async () => {
        const entries = (await unless(["ENOENT"], readdir(join(root, prefix), { withFileTypes: true }))) ?? [];
        return { names: entries.flatMap((one) => (one.isFile() && one.name !== ".keep" ? one.name : [])) };
      }),
    put: (key, body, ifVersion, signal) =>
      queued(signal, async (access) => {
        const parts = key.split("/");
        for (let depth = 1; depth < parts.length; depth += 1)
          await ensureFolder(join(root, ...parts.slice(0, depth)), access);
        const path = join(root, key);
        return swapFile(path, body, {
          clock,
          signal,
          flush: true,
          isUnchanged: async () => (await read(path))?.version === ifVersion,
          share: (file, folder) => share(folder, access, folderBits).then(() => share(file, access, 0o666)),
        });
      }),
  };
}

async function read(path: string): Promise<StoredObject | undefined> {
  const body = await unless(["ENOENT"], readWhole(path));
  return body && { body, version: hash("sha256", body) };
}

/** Without the sticky bit, under which nobody could replace another user's file. */
const folderBits = 0o2777;

/** No other user may find it before it has its mode. The file in it keeps a second creator from replacing it. */
async function ensureFolder(path: string, access: Stats): Promise<void> {
  if (await unless(["ENOENT"], stat(path))) return;
  const staged = `${path}.${randomUUID()}`;
  await mkdir(staged, { mode: privateFolder.mode });
  await share(staged, access, folderBits);
  await writeFile(join(staged, ".keep"), "", { flag: "wx", ...privateFile });
  // EPERM: it is another user's, in a sticky folder.
  if (!(await moved(staged, path, [...notEmpty, "EPERM"]))) await rm(staged, { recursive: true });
}

/** Overrides the umask. A user outside the group can't give it a file, and some mounts have no owners or modes. */
async function share(path: string, { uid, gid, mode }: Stats, bits: number): Promise<void> {
  await unless(["EPERM", "EINVAL", "ENOTSUP"], chown(path, process.getuid?.() === 0 ? uid : -1, gid));
  await unless(["EPERM", "ENOTSUP"], chmod(path, mode & bits));
}

/** Node doesn't list a pending `readFile` among its active resources, so `exitNow` would wait for one that hangs. */
async function readWhole(path: string): Promise<Buffer> {
  const file = await open(path, constants.O_RDONLY);
  return file.readFile().finally(() => file.close());
}
