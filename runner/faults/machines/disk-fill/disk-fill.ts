import { z } from "zod";
import { percentage } from "../../../../scenarios/values.ts";
import { quoted } from "../../../../scenarios/shell.ts";
import { changesMachines } from "../changes/change.ts";

/**
 * Sets $size, $used, $mount, $add (how much to allocate) and $left (how much stays free), all in KiB. The blocks
 * reserved for root are used too, except on system file systems, where logins, logs and other services depend on them.
 */
const measure = (path: string, to: number): string => `
path=${quoted(path)}
measure() {
  set -- $(df -kP "$path" | awk 'NR == 2 { print $2, $3, $4, $6 }')
  size=$1 used=$2 available=$3 mount=$4
  free=$((size - used))
  left=$((size - size * ${Math.round(to * 1000)} / 1000))
  if df -kP / /usr /etc /var /var/log /run /tmp /home 2>/dev/null | awk '{ print $6 }' | grep -qxF "$mount"; then
    kept=$((size / 10))
    if [ "$kept" -gt ${1024 * 1024} ]; then kept=${1024 * 1024}; fi
    kept=$((kept + free - available))
    if [ "$left" -lt "$kept" ]; then left=$kept; fi
  fi
  add=$((free - left))
}`;

/** Prints the PIDs of the processes that hold the file open. */
const holders = `
holders() { ls -l /proc/[0-9]*/fd 2>/dev/null | awk -F / -v file="/$key (deleted)" '/^\\/proc/ { pid = $3 } index($0, file) && !told[pid]++ { print pid }'; }`;

/**
 * A process holds the space through a deleted file, so the kernel frees it when that process exits or the machine
 * reboots.
 */
export default changesMachines({
  name: "disk-fill",
  summary: "fills a file system on machines to a given level",
  description:
    "On the file systems of /, /usr, /etc, /var, /var/log, /tmp and /home, it leaves 10% or 1 GB free, whichever is less.",
  undoneBy: "freeing the space",
  notes: [
    "A process holds the space with a deleted file, which `lsof +L1` shows. The space is freed when that process ends, or on reboot.",
    "It is refused in a container, whose disk may be the host's, unless the file system is in memory.",
    "etcd preallocates space, so a member may keep running for a while on a full disk.",
  ],
  example: { path: "/var/lib/etcd", for: "30s", select: { follower: true, pick: 1 } },
  schema: z.strictObject({
    path: z
      .string()
      .regex(/^\/[^\n]*$/, { error: "give an absolute path, such as /var/lib/etcd" })
      .default("/var/lib/etcd")
      .describe("A folder on the file system"),
    to: percentage.default(1).describe("How full it gets"),
  }),
  sparesZone: true,
  wording: { clause: "{targets} had {its disk|their disks} filled" },
  settings: z.object({ path: z.string().startsWith("/"), to: z.number() }),
  // By default, a kubelet evicts pods once the file system of its images is 85% full.
  sparesHosts: ({ to }) => to <= 0.8,

  scripts: ({ path, to }) => ({
    check: `${measure(path, to)}
if ! [ -d "$path" ]; then echo "refused: there is no folder $path"; exit; fi
measure
# To BusyBox's test, root may write anywhere.
if awk -v mount="$mount" '$2 == mount { options = $4 } END { exit (options !~ /^ro(,|$)/) }' /proc/mounts; then echo "refused: not allowed to write to $path: $mount is read-only"; exit; fi
if ! [ -w "$path" ]; then echo "refused: not allowed to write to $path: log in as root, or as a user with passwordless sudo"; exit; fi
type=$(awk -v mount="$mount" '$2 == mount { type = $3 } END { print type }' /proc/mounts)
memory=$(awk '/^MemAvailable:/ { print int($2 / 2) }' /proc/meminfo)
if [ "$size" = 0 ]; then echo "refused: $mount is a $type, which has no size limit and cannot be filled"
elif [ "$mount" = "$(df -kP /run | awk 'NR == 2 { print $6 }')" ] && [ "$type" = tmpfs ]; then echo "refused: $mount holds the scripts that restore the machine"
elif [ "$add" -le 0 ]; then echo "refused: $mount is $((used * 100 / size))% full already and may not be filled further"
elif [ "$type" = tmpfs ] && [ "$add" -gt "$memory" ]; then echo "refused: $mount is in memory, and filling it would take more than half of the available memory"
elif [ "$type" != tmpfs ] && [ "$(readlink /proc/self/ns/pid)" != 'pid:[4026531836]' ]; then
  echo "refused: this machine is a container, and $mount may be on a disk that is shared with its host: fill it from the host"
fi`,
    begin: `${measure(path, to)}
measure
exec 9> "$path/$key"
rm "$path/$key"
# Outlives the machine's own timer by a minute.
sleep $((lasts + 60)) 9>&9 < /dev/null > /dev/null 2>&1 &
is_full() { measure; [ "$free" -le $((left + size / 100 + 1024)) ]; }
fallocate -l "$add"KiB /proc/self/fd/9 2>/dev/null || is_full || dd if=/dev/zero bs=1024k count=$((add / 1024)) 2>/dev/null >&9 || true
# The last blocks, which may have been reserved for metadata.
if [ "$left" = 0 ]; then cat /dev/zero >> /proc/self/fd/9 2>/dev/null || true; fi
if ! is_full; then echo "$mount did not fill up: it may compress its data"; false; fi`,
    restore: `${holders}
tries=0
while pids=$(holders) && [ -n "$pids" ]; do
  tries=$((tries + 1))
  if [ "$tries" = 100 ]; then echo "these processes still hold the space: $pids"; exit 1; fi
  kill $pids 2>/dev/null
  nap
done
echo 'the space is free again'`,
    seen: `${holders}
took=not
[ -z "$(holders)" ] || took=took
full=$(df -kP ${quoted(path)} 2>/dev/null | awk 'NR == 2 { print $6, "is", $5, "full" }')
echo "$took \${full:-there is no such folder}"`,
  }),

  how: ({ path, to }) => `${path} to ${Math.round(to * 1000) / 10}%`,
  describe: ({ path, to }, names) =>
    `fill the file system of ${path} on ${names} to ${Math.round(to * 1000) / 10}% (undone by freeing the space, which the machine does itself if necessary)`,
});
