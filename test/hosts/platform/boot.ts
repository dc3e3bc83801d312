// The scripts that boot the hosts. Their processes, disks and network are nested in the namespaces of the laptop's
// first process, which ends when its input does: the kernel then removes them all, even if the test was killed.
import { basename } from "node:path";
import { letsIn } from "../../e2e/ssh-keys.ts";
import { put } from "../../scratch.ts";
import { addresses, type Host } from "./layout.ts";

/** Writes the scripts. @returns the one that runs the platform, prints a line when it is up, and removes `folder` */
export function writeBootScripts(folder: string, hosts: readonly Host[]): string {
  const script = (name: string, text: string): string =>
    put(folder, name, `#!/bin/sh\nset -eu\nPATH=$PATH:/usr/sbin:/sbin\nfolder='${folder}'\n${text}\n`, 0o755);
  script("laptop", laptop(hosts));
  script("host", host);
  script("power", power);
  script("on", on);
  return script("platform", platform(basename(folder)));
}

const platform = (name: string): string => `
group=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET)/${name}
trap 'find "$group" -depth -type d -delete; rm -rf "$folder"' EXIT
trap exit HUP INT TERM PIPE
mkdir "$group"
ln -s "$group" "$folder/cgroup"
unshare --fork --kill-child --pid --mount --net "$folder/laptop"`;

/** Until a new /proc is mounted, it shows a process's id in the outer namespace. */
const recordPid = (file: string): string => `read -r pid _ </proc/self/stat; echo "$pid" >"${file}"`;

const mountPrograms = `[ ! -e "$folder/programs" ] || mount --mkdir --bind "$folder/programs" /run/programs`;

const laptop = (hosts: readonly Host[]): string => `
${recordPid("$folder/laptop.pid")}
mount -t proc proc /proc
mount -t tmpfs -o mode=755 tmpfs /run
${mountPrograms}
ip link set lo up
ip link add lan up address 02:00:00:00:00:01 type bridge
ip address add ${addresses.laptop}/24 dev lan
add() {
  ip netns add $1
  ip link add $1 master lan type veth peer name eth0 netns $1
  printf 'link set lo up\\nlink set eth0 up\\naddress add %s/24 dev eth0\\n' $2 | ip -n $1 -batch -
  mkdir -p /run/disks/$1/lib /run/disks/$1/log /run/disks/$1/tmp
  cp -r "$folder/$1" /run/disks/$1/config
  cp -r "$folder/ssh" /run/disks/$1/ssh
  "$folder/power" on $1
}
${hosts.map((name) => `add ${name} ${addresses[name]}`).join("\n")}
echo up
cat >/dev/null`;

/** `power on|off|is-off HOST`, on the laptop. The link goes first, so that no peer is told. */
const power = `
pid=/run/$2.pid
case $1 in
  is-off) [ ! -e "$pid" ] ;;
  off)
    ip link set "$2" down
    if [ -e "$pid" ]; then kill -KILL "$(cat "$pid")"; rm "$pid"; fi ;;
  on)
    [ ! -e "$pid" ] || exit 0
    ip link set "$2" up
    env -i setsid --fork nsenter --net="/run/netns/$2" unshare --fork --pid --mount --uts --ipc \\
      sh -ec 'echo 0 >"$0/cgroup.procs"; exec unshare --cgroup "$@"' "$(mktemp -d "$folder/cgroup/$2.XXXX")" \\
      "$folder/host" "$2" </dev/null >>"/run/disks/$2/log/boot.log" 2>&1
    for _ in $(seq 600); do
      if [ -s "$pid" ] && [ -S "/proc/$(cat "$pid")/root/run/systemd/private" ]; then exit 0; fi
      sleep 0.1
    done
    cat "/run/disks/$2/log/boot.log" >&2
    exit 1 ;;
esac`;

/** `on HOST COMMAND…`, from outside. It works while the host is cut off. */
const on = `
laptop=$(cat "$folder/laptop.pid") name=$1
shift
[ "$name" = laptop ] || set -- nsenter --all --target "$(cat "/proc/$laptop/root/run/$name.pid")" "$@"
exec nsenter --target "$laptop" --pid --mount --net env --chdir="$PWD" "$@"`;

/**
 * systemd sees none of this machine's units, generators or devices, and gets its root file system and the kernel's
 * settings read-only. The app host keeps /tmp, where the checkout may be.
 */
const host = `
${recordPid("/run/$1.pid")}
cd /
mount -t proc proc /proc
echo "$1" >/proc/sys/kernel/hostname
mount --bind -o ro /proc/sys /proc/sys
mount --bind "/run/disks/$1" /var
umount --lazy /sys /run
mount -t sysfs -o ro sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
chmod 755 /sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs /run
${mountPrograms}
[ "$1" = app ] || mount -t tmpfs tmpfs /tmp
mkdir /run/dev
mount -t tmpfs -o mode=755 tmpfs /run/dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty /run/dev
mount --move /run/dev /dev
[ ! -e /etc/hostname ] || mount --bind /dev/null /etc/hostname
ln -sfn /run /var/run
${letsIn("root", "/var/tmp")}
mount -o remount,bind,ro /
export container=firedrill SYSTEMD_UNIT_PATH=/run/systemd/transient:/run/systemd/system:/var/config
export SYSTEMD_GENERATOR_PATH=/var/empty SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/var/empty
exec setpriv --bounding-set -sys_time,-sys_module,-sys_boot,-sys_rawio /lib/systemd/systemd --system --unit=host.target`;
