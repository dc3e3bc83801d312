#!/bin/sh
# etcd's chores on plain hosts, for the drills in etcd-chores.md. Copy it next to your environment file, and adapt it.
# It needs etcdctl here and on the hosts, root over ssh, and a systemd unit `etcd` that reads its settings from CONFIG.
# It deletes no data: old data directories are moved to <directory>.<time>.
set -eu

MEMBERS="m1=10.0.0.11 m2=10.0.0.12 m3=10.0.0.13"
# The extra member has ports of its own, so it may share a host with another.
SPARE=10.0.0.14
SSH="ssh -o BatchMode=yes"
CONFIG=/etc/default/etcd
DATA=/var/lib/etcd/default
# Without TLS, set the schemes to http, and leave the certificates and SPARE_FLAGS empty.
CLIENT_SCHEME=https
PEER_SCHEME=https
# On this machine. If etcd requires a password, export ETCDCTL_USER before you run firedrill.
ETCDCTL_CACERT=/etc/etcd/pki/ca.crt
ETCDCTL_CERT=/etc/etcd/pki/client.crt
ETCDCTL_KEY=/etc/etcd/pki/client.key
# On SPARE, and valid for its address.
PKI=/etc/etcd/pki
SPARE_FLAGS="--client-cert-auth --trusted-ca-file $PKI/ca.crt --cert-file $PKI/server.crt --key-file $PKI/server.key \
  --peer-client-cert-auth --peer-trusted-ca-file $PKI/ca.crt --peer-cert-file $PKI/peer.crt --peer-key-file $PKI/peer.key"
# With the token and peer URLs that the cluster was created with, a restore keeps its id.
TOKEN=etcd-cluster
# For Kubernetes, use "--bump-revision 1000000000 --mark-compacted", which needs a recent etcdutl.
RESTORE_FLAGS=""

export ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY
endpoints="" peers="" now=$(date +%Y%m%dT%H%M%S).$$
for member in $MEMBERS; do
  endpoints="${endpoints:+$endpoints,}$CLIENT_SCHEME://${member#*=}:2379"
  peers="${peers:+$peers,}${member%=*}=$PEER_SCHEME://${member#*=}:2380"
done
spare_peer=$PEER_SCHEME://$SPARE:2390

ctl() { etcdctl --endpoints "$endpoints" "$@"; }
id_of() { list=$(ctl member list) && echo "$list" | awk -F ', ' -v url="$1" '$4 == url { print $1 }'; }
remove() { id=$(id_of "$1") && { [ -z "$id" ] || ctl member remove "$id"; }; }
add() { id=$(id_of "$2") && { [ -n "$id" ] || ctl member add "$1" --peer-urls "$2" --learner; }; }
promote() { ctl member promote "$(id_of "$1")"; }

# etcd refuses a change for a few seconds after the previous one, and a promotion until the learner has caught up.
retry() {
  for _ in $(seq 240); do "$@" > /dev/null 2>&1 && return; sleep 0.5; done
  "$@"
}

fail() { echo "$1; nothing was changed" >&2; exit 1; }

# check [NAME]: every member but this one has to be healthy, and to match the settings above.
check() {
  for member in $MEMBERS; do
    name=${member%=*} url=$CLIENT_SCHEME://${member#*=}:2379 peer_url=$PEER_SCHEME://${member#*=}:2380
    [ "$name" != "${1-}" ] || continue
    etcdctl --endpoints "$url" endpoint health || fail "$name is not healthy at $url"
    etcdctl --endpoints "$url" member list | grep -qF ", $name, $peer_url," ||
      fail "$name does not have the peer URL $peer_url"
  done
}

case $1 in
replace)
  for member in $MEMBERS; do [ "${member%=*}" != "$2" ] || host=${member#*=}; done
  peer=$PEER_SCHEME://${host:?$2 is not in MEMBERS}:2380
  check "$2"
  $SSH "$host" "test -d $DATA && test -w $CONFIG" || fail "$DATA or $CONFIG can't be used on $host"
  $SSH "$host" systemctl stop etcd
  retry remove "$peer"
  retry add "$2" "$peer"
  $SSH "$host" "set -e
    mv $DATA $DATA.$now
    sed -i '/^ETCD_INITIAL_CLUSTER_STATE=/d' $CONFIG
    echo ETCD_INITIAL_CLUSTER_STATE=existing >> $CONFIG
    systemctl start --no-block etcd"
  retry promote "$peer"
  ;;
add)
  check
  retry add spare "$spare_peer"
  $SSH "$SPARE" systemd-run --quiet --collect --unit etcd-spare -p Restart=on-failure -p RestartSec=1 \
    etcd --name spare --data-dir "$DATA-spare.$now" $SPARE_FLAGS \
    --listen-client-urls "$CLIENT_SCHEME://$SPARE:2389" --advertise-client-urls "$CLIENT_SCHEME://$SPARE:2389" \
    --listen-peer-urls "$spare_peer" --initial-advertise-peer-urls "$spare_peer" \
    --initial-cluster "$peers,spare=$spare_peer" --initial-cluster-state existing
  retry promote "$spare_peer"
  ;;
remove)
  # This may run twice, or after an `add` that was cut short.
  retry remove "$spare_peer"
  $SSH "$SPARE" "systemctl stop etcd-spare 2> /dev/null || ! systemctl is-active --quiet etcd-spare"
  ;;
snapshot)
  check
  etcdctl --endpoints "${endpoints%%,*}" snapshot save snapshot.db
  ;;
restore)
  # Unpack it everywhere first, so that a bad snapshot fails while etcd still runs.
  for member in $MEMBERS; do
    $SSH "${member#*=}" "set -e; umask 077
      cat > $DATA.snapshot
      \$(command -v etcdutl || echo etcdctl) snapshot restore $DATA.snapshot $RESTORE_FLAGS --data-dir $DATA.new.$now \
        --name ${member%=*} --initial-advertise-peer-urls $PEER_SCHEME://${member#*=}:2380 \
        --initial-cluster $peers --initial-cluster-token $TOKEN
      chown -R --reference $DATA $DATA.new.$now" < snapshot.db
  done
  for member in $MEMBERS; do $SSH "${member#*=}" systemctl stop etcd; done
  for member in $MEMBERS; do
    $SSH "${member#*=}" "mv $DATA $DATA.$now && mv $DATA.new.$now $DATA && systemctl start --no-block etcd"
  done
  ;;
*)
  echo "usage: $0 replace NAME | add | remove | snapshot | restore" >&2
  exit 2
  ;;
esac
