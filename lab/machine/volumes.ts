import { existsSync, mkdirSync, readdirSync, realpathSync, rmdirSync, rmSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { ignoreCodes } from "../errors.ts";
import { sparseFolder } from "../names.ts";
import { childrenOf, kill, listProcesses, namespaceOf, openFilesOf, readProc } from "../procfs.ts";
import { command } from "../commands.ts";
import { paths } from "../mounts.ts";

/** Where a volume's content is in the world: on a file system of its own, while there are any. */
const contentOf = (volumeId: string): string => realpathSync(join(paths.volumes, volumeId));

/** Where a device of a machine is seen from the world; the machine itself sees it as `/dev/<name>`. */
const devicePath = (instanceId: string, device: string): string =>
  join(paths.machines, instanceId, "dev", basename(device));

export function createVolume(volumeId: string): void {
  const place = join(paths.volumes, volumeId);
  const disk = readdirSync(paths.disks).find((name) => readdirSync(join(paths.disks, name)).length === 0);
  const content = disk === undefined ? place : join(paths.disks, disk, volumeId);
  // etcd requires that nobody else can read its folder.
  mkdirSync(content, { mode: 0o700 });
  if (disk === undefined) return;
  symlinkSync(content, place);
  addSparseFolder(volumeId);
}

function addSparseFolder(volumeId: string): void {
  const folder = join(paths.besides, volumeId);
  mkdirSync(folder, { mode: 0o700 });
  symlinkSync(folder, join(contentOf(volumeId), sparseFolder));
}

export function deleteVolume(volumeId: string): void {
  for (const place of [contentOf(volumeId), join(paths.volumes, volumeId), join(paths.besides, volumeId)])
    rmSync(place, { recursive: true, force: true });
}

/** Makes the volume appear in the machine; the mount propagates to it because its /dev follows the world's. */
export async function plug(volumeId: string, instanceId: string, device: string): Promise<void> {
  const target = devicePath(instanceId, device);
  mkdirSync(target, { recursive: true });
  await command("mount", ["-n", "--bind", contentOf(volumeId), target]);
}

export function eraseVolume(volumeId: string): void {
  if (removeContent(volumeId)) addSparseFolder(volumeId);
}

/** @returns whether it is on a disk of its own */
function removeContent(volumeId: string): boolean {
  const content = contentOf(volumeId);
  for (const entry of readdirSync(content)) rmSync(join(content, entry), { recursive: true });
  rmSync(join(paths.besides, volumeId), { recursive: true, force: true });
  return content !== join(paths.volumes, volumeId);
}

const copies = `${paths.volumes}-before`;

/**
 * Replaces the saved copy of every volume. `program` is paused meanwhile, so a copy is what a crash would have left.
 */
export async function copyVolumes(program: string): Promise<void> {
  const writers = listProcesses().filter((pid) => readProc(`/proc/${pid}/comm`)?.trim() === program);
  dropCopies();
  try {
    for (const pid of writers) kill(pid, "SIGSTOP");
    mkdirSync(copies);
    await command("cp", ["-a", "--sparse=always", "--parents", paths.volumes, paths.disks, paths.besides, copies]);
  } finally {
    for (const pid of writers) kill(pid, "SIGCONT");
  }
}

export function dropCopies(): void {
  rmSync(copies, { recursive: true, force: true });
}

export async function restoreVolume(volumeId: string): Promise<void> {
  const parts = [contentOf(volumeId), join(paths.besides, volumeId)].filter((part) => existsSync(join(copies, part)));
  if (parts.length === 0) return;
  removeContent(volumeId);
  for (const part of parts)
    await command("cp", ["-a", "--sparse=always", "--no-target-directory", join(copies, part), part]);
}

/**
 * Merely having the device doesn't count.
 * @param shepherd the parent of the machine's first process
 */
export function isMountedIn(volumeId: string, shepherd: number): boolean {
  const first = childrenOf(shepherd)[0];
  return first !== undefined && mountsOf(volumeId, first).some(isOwnMount);
}

/**
 * Removes the volume even if it is mounted. Processes with open files on it are killed, as a bus error would: otherwise
 * they would keep writing to a disk that is already in another machine. (A real bus error makes Go dump more stacks
 * than a console keeps.)
 *
 * @param shepherd the parent of the machine's first process; undefined if the machine is dead
 * @returns the names of the killed programs
 */
export async function unplug(
  volumeId: string,
  instanceId: string,
  device: string,
  shepherd: number | undefined,
): Promise<string[]> {
  const killed: string[] = [];
  const first = shepherd === undefined ? undefined : childrenOf(shepherd)[0];
  if (first !== undefined) {
    const mounts = mountsOf(volumeId, first);
    const holders = processesIn(first).filter((pid) => holds(pid, mounts));
    for (const { place } of mounts.filter(isOwnMount)) {
      // In its PID namespace too: umount looks itself up in the machine's /proc.
      await command("nsenter", ["-t", String(first), "-m", "-p", "--", "umount", "-n", "--lazy", place]);
    }
    for (const pid of holders) {
      killed.push((readProc(`/proc/${pid}/comm`) ?? "").trim());
      kill(pid);
    }
  }
  const target = devicePath(instanceId, device);
  if (isMounted(target)) await command("umount", ["-n", "--lazy", target]);
  // Never a recursive removal here: were it still mounted, the volume's content would go with it.
  ignoreCodes(["ENOENT"], () => rmdirSync(target));
  return killed;
}

interface Mount {
  readonly id: string;
  readonly place: string;
}

/** The volume's mounts as a process sees them: the fields of mountinfo are id, parent, device, root, place, … */
function mountsOf(volumeId: string, pid: number): Mount[] {
  const lines = (readProc(`/proc/${pid}/mountinfo`) ?? "").split("\n");
  return lines
    .map((line) => line.split(" "))
    .filter((fields) => fields[3] === `/${volumeId}`)
    .map(([id = "", , , , place = ""]) => ({ id, place }));
}

/**
 * What the machine mounted itself, as opposed to the plugged-in device. After a reboot it also has the device a second
 * time, out of its reach, where the world keeps all devices.
 */
const isOwnMount = ({ place }: Mount): boolean => !place.startsWith("/dev/") && !place.startsWith(`${paths.machines}/`);

function processesIn(first: number): number[] {
  const namespace = namespaceOf(first, "pid");
  return listProcesses().filter((pid) => namespaceOf(pid, "pid") === namespace);
}

function holds(pid: number, mounts: readonly Mount[]): boolean {
  return openFilesOf(pid).some((fd) => {
    const mount = /^mnt_id:\s*(\d+)$/m.exec(readProc(`/proc/${pid}/fdinfo/${fd}`) ?? "")?.[1];
    return mounts.some(({ id }) => id === mount);
  });
}

function isMounted(path: string): boolean {
  const lines = (readProc("/proc/self/mountinfo") ?? "").split("\n");
  return lines.some((line) => line.split(" ")[4] === path);
}
