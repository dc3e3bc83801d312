import { etcdDataDir } from "../names.ts";
import { paths } from "../mounts.ts";

export const initScriptPath = `${paths.tools}/machine-init`;

/**
 * The first program in a machine's namespaces: sets up `/dev`, `/run`, `/var/lib` and the network card, then execs the
 * user data.
 *
 * Arguments: instance id, address, router. It reports on descriptor 3 that its namespaces exist, and waits on standard
 * input for the card. All traffic goes through the router, even within a subnet, so that security groups always apply.
 */
export const initScript = `
set -e
own=${paths.machines}/$1
mount -n --rbind "$own/dev" /dev
# Only what is mounted below its own /dev is this machine's business.
mount -n --make-private ${paths.machines}
mount -n --rbind ${paths.tools} "$own/run/firedrill"
mount -n --rbind "$own/run" /run
# The host's ${etcdDataDir} may be missing, or be somebody's: a machine has a disk of its own.
mount -n -t tmpfs -o mode=0755 machine /var/lib
mkdir -p ${etcdDataDir}
if command -v hostname > /dev/null; then hostname "ip-$(echo "$2" | tr . -)"; fi
if [ -e /proc/sys/net/ipv6/conf/all/disable_ipv6 ]; then echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6; fi
echo up >&3
exec 3>&-
read -r plugged
ip -batch - <<CARD
link set lo up
addr add $2/32 dev eth0
link set eth0 up
route add $3 dev eth0 scope link
route add default via $3
CARD
if [ -e ${paths.ssh}/sshd ]; then
  mkdir -m 755 /run/sshd
  # Logins get a plain shell: the host's root may have a slow one, or be locked.
  echo 'root:x:0:0:root:/:/bin/sh' | cat - /etc/passwd > /run/passwd
  echo 'root:*:::::::' > /run/shadow
  for file in passwd shadow; do if [ -e /etc/$file ]; then mount -n --bind /run/$file /etc/$file; fi; done
  ${paths.ssh}/sshd -f /dev/null -h ${paths.ssh}/host -o AuthorizedKeysFile=${paths.ssh}/user.pub -o StrictModes=no -o UsePAM=no -o PidFile=none \
    -o UseDNS=no -o LogLevel=ERROR -o MaxStartups=100 -o MaxSessions=100
fi
exec sh /run/user-data < /dev/null
`;
