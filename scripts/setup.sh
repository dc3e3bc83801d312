#!/bin/sh
# Sets up whatever is missing to run firedrill from a checkout, and says nothing when nothing is.
#
#   sh scripts/setup.sh node    what `npm run firedrill` needs: npm packages, and a Node that is new enough
#   sh scripts/setup.sh         what `npm start` needs besides: the lab's system packages
#   sh scripts/setup.sh dev     what unit tests, types and lint need: all npm packages, and that Node
#   sh scripts/setup.sh kafka nginx   those, and these programs; scripts/test/programs.ts has the names
#
# System packages are installed as root where there is apt; elsewhere two lines say what to install.
set -eu
cd "$(dirname "$0")/.."

# An ordinary user's PATH lacks the folders where Debian keeps nft and ip.
PATH="$PATH:/usr/sbin:/sbin"
purpose=${1:-start}
log=$(mktemp)
trap 'rm -f "$log"' EXIT

# attempt <what> <command…>: runs a command quietly; on failure shows the end of its output.
attempt() {
  what=$1
  shift
  if "$@" >"$log" 2>&1; then return 0; fi
  echo "setup: $what failed:" >&2
  tail -n 20 "$log" >&2
  return 1
}

# npm writes node_modules/.package-lock.json last, so it is older than the lock, or absent, when an
# install is due or was cut short.
npm_packages_are_current() {
  [ -f node_modules/.package-lock.json ] || return 1
  # `firedrill stop` must not replace the packages under a drill that is running.
  if [ "$purpose" = node ]; then return 0; fi
  [ -z "$(find package-lock.json -newer node_modules/.package-lock.json)" ] &&
    { [ "$purpose" = start ] || [ -e node_modules/.bin/mocha ]; }
}

if ! npm_packages_are_current; then
  echo 'setup: installing npm packages (half a minute)' >&2
  tools=--include=dev
  if [ "$purpose" = start ] || [ "$purpose" = node ]; then tools=--omit=dev; fi
  # On two cores, Node's four file threads compete with the one that unpacks. With one, npm is about a tenth faster.
  threads=4
  if [ "$(getconf _NPROCESSORS_ONLN)" -le 2 ]; then threads=1; fi
  # The engine warnings are about the Node that runs npm, which may be older than the one that runs firedrill.
  attempt 'npm ci' env UV_THREADPOOL_SIZE="${UV_THREADPOOL_SIZE:-$threads}" \
    npm ci $tools --prefer-offline --no-audit --loglevel=error --no-progress
fi

# npm runs scripts with the programs of node_modules/.bin before those of the system. The program itself knows how old Node may be.
node_is_new_enough() { PATH="$PWD/node_modules/.bin:$PATH" node cli/main.js --version >"$log" 2>&1; }

if ! node_is_new_enough; then
  if ! command -v micromamba >/dev/null 2>&1; then
    echo "setup: $(sed 's/; in a checkout.*//' "$log"), or install micromamba, with which this script fetches one for this checkout alone" >&2
    exit 1
  fi
  echo 'setup: fetching Node 26 from conda-forge for this checkout' >&2
  attempt 'fetching Node 26' micromamba create --yes --prefix node_modules/.node --override-channels --channel conda-forge nodejs=26
  ln -sf ../.node/bin/node node_modules/.bin/node
  attempt 'Node 26 of conda-forge' node_is_new_enough
fi
if [ "$purpose" = node ] || [ "$purpose" = dev ]; then exit 0; fi

programs=${*:-lab}
wants() { case " $programs " in *" $1 "*) ;; *) return 1 ;; esac; }

# One line per system command: the program that it belongs to, command or pattern of paths, Debian package, Fedora package.
packages="lab etcd etcd-server etcd
lab nft nftables nftables
lab ip iproute2 iproute
lab unshare util-linux util-linux
lab nsenter util-linux util-linux
lab mount mount util-linux
clients etcdctl etcd-client etcd
clients curl curl curl
clients jq jq jq
clients git git git
clients ssh openssh-client openssh-clients
clients ps procps procps-ng
clients xmllint libxml2-utils libxml2
aws aws awscli awscli2
kubernetes kubectl kubernetes-client kubernetes-client
chromium chromium chromium chromium
prometheus prometheus prometheus prometheus
nats nats-server nats-server nats-server
kcat kcat kcat kcat
conntrack conntrack conntrack conntrack-tools
nginx nginx nginx nginx
sshd sshd openssh-server openssh-server
systemd systemctl systemd systemd
tools gawk gawk gawk
tools mawk mawk mawk
tools busybox busybox busybox
tools strace strace strace
tools gcc gcc gcc
postgres $(command -v initdb || echo '/usr/lib/postgresql/*/bin/initdb') postgresql postgresql-server
databases patroni patroni patroni
databases /usr/lib/python3*/*-packages/etcd python3-etcd patroni-etcd
databases /usr/lib/python3*/*-packages/idna python3-idna python3-idna
databases pgbouncer pgbouncer pgbouncer
databases haproxy haproxy haproxy
databases redis-server redis-server redis
databases redis-sentinel redis-sentinel redis
databases /usr/lib/python3*/*-packages/redis python3-redis python3-redis
databases mariadbd mariadb-server mariadb-server-galera
databases /usr/lib/python3*/*-packages/pymysql python3-pymysql python3-PyMySQL
java javac default-jdk-headless java-devel
java mvn maven maven
venv /usr/lib*/python3*/ensurepip/__main__.py python3-venv python3
release podman podman podman
release runc runc runc
release skopeo skopeo skopeo
release docker-registry docker-registry docker-distribution
release mmdebstrap mmdebstrap mmdebstrap
ci rsync rsync rsync"
if wants kafka; then programs="$programs lab clients sshd systemd java kcat nats"; fi

exists() { [ -e "$1" ]; }

is_installed() {
  # shellcheck disable=SC2086 # a pattern
  case $1 in /*) exists $1 ;; *) command -v "$1" >/dev/null 2>&1 ;; esac
}

# Sets $missing, $debian and $fedora: the commands not found, and the packages that bring them.
look_for_commands() {
  missing='' debian='' fedora=''
  while read -r program name debian_package fedora_package; do
    if wants "$program" && ! is_installed "$name"; then
      missing="$missing $name"
      case " $debian " in *" $debian_package "*) ;; *) debian="$debian $debian_package" ;; esac
      case " $fedora " in *" $fedora_package "*) ;; *) fedora="$fedora $fedora_package" ;; esac
    fi
  done <<EOF
$packages
EOF
}

apt_install() {
  # shellcheck disable=SC2086 # a list of packages
  DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get -o DPkg::Lock::Timeout=120 \
    install -y -q --no-install-recommends $debian
}

# Debian starts a packaged daemon as soon as it is installed. The lab and the tests only want the program:
# RUNLEVEL=1 keeps a System V init from starting it, and a temporary mask does the same for systemd.
apt_install_without_services() {
  services=''
  for package in $debian; do
    case $package in
      etcd-server | mariadb-server) services="$services ${package%-server}.service" ;;
      openssh-server) services="$services ssh.service" ;;
      postgresql) services="$services postgresql.service postgresql@.service" ;;
      prometheus | docker-registry | nats-server | nginx | patroni | haproxy | pgbouncer | redis-server | redis-sentinel)
        services="$services $package.service" ;;
    esac
  done
  if [ ! -d /run/systemd/system ]; then services=''; fi
  # shellcheck disable=SC2086 # a list of services
  if [ -n "$services" ]; then systemctl mask --runtime --quiet $services; fi
  installed=0
  # The package lists are fetched only if the ones at hand aren't enough.
  apt_install >"$log" 2>&1 ||
    { attempt 'apt-get update' apt-get update -q && attempt "apt-get install$debian" apt_install; } || installed=1
  # shellcheck disable=SC2086 # a list of services
  if [ -n "$services" ]; then
    systemctl unmask --runtime --quiet $services
    systemctl disable --quiet $services 2>"$log" || cat "$log" >&2
  fi
  return $installed
}

# from_conda_forge <name> <package> <program> <what it tests> [version] [up to two other packages]
from_conda_forge() {
  if [ -e "test/programs/$2/bin/$3" ]; then return 0; fi
  if command -v micromamba >/dev/null 2>&1; then
    echo "setup: fetching $1 from conda-forge for the tests" >&2
    attempt "fetching $1" micromamba create --yes --prefix "$PWD/test/programs/$2" --override-channels --channel conda-forge "$2${5:-}" ${6:+"$6"} ${7:+"$7"}
    # Otherwise it is written back during the first drills, and delays their journals.
    sync
  else
    echo "setup: the tests of $4 need $1: install micromamba, or put its program at test/programs/$2/bin/$3" >&2
  fi
}

# An AWS emulator, which brings boto3. FIREDRILL_MOTO names the folder of one that is installed already.
if wants moto && [ -z "${FIREDRILL_MOTO:-}" ]; then from_conda_forge moto moto moto_server AWS '==5.1.22'; fi
if wants opentofu && [ -z "${FIREDRILL_OPENTOFU:-}" ]; then
  from_conda_forge 'OpenTofu and its providers' opentofu tofu plans '==1.11.5' 'terraform-provider-aws==6.46.0' 'terraform-provider-local==2.9.0'
fi

# from_npm <package, which has a program of the same name> <version>
from_npm() {
  if [ -e "test/programs/$1/node_modules/.bin/$1" ]; then return 0; fi
  echo "setup: fetching $1 with npm for the tests" >&2
  attempt "fetching $1" npm install --prefix "test/programs/$1" --ignore-scripts --no-audit --loglevel=error "$1@$2"
}

if wants ci || wants release; then from_conda_forge act act act "GitHub's workflows" '==0.2.87'; fi
if wants ci; then from_npm gitlab-ci-local 4.75.1; fi
if wants release; then
  from_npm verdaccio 6.10.4
  from_conda_forge 'Node 26' nodejs node 'the image' '=26'
fi

if wants site; then
  (cd site && PATH="$PWD/../node_modules/.bin:$PATH" && attempt "installing the site's generator" npm install --no-save --ignore-scripts --no-audit --prefer-offline)
fi

if wants toxiproxy; then
  if [ -z "${FIREDRILL_TOXIPROXY:-}" ] && [ ! -e test/programs/toxiproxy/server ]; then
    if ! command -v go >/dev/null 2>&1; then
      echo 'setup: install Go, or set FIREDRILL_TOXIPROXY to the path of toxiproxy-server' >&2
      exit 1
    fi
    echo 'setup: compiling Toxiproxy with Go for the tests (a minute)' >&2
    attempt 'compiling Toxiproxy' env CGO_ENABLED=0 GOBIN="$PWD/test/programs/toxiproxy" go install github.com/Shopify/toxiproxy/v2/cmd/server@v2.13.0
  fi
fi

if wants newer; then sh scripts/newer-programs.sh; fi
if wants kubernetes; then
  PATH="$PWD/node_modules/.bin:$PATH" node scripts/kubernetes-programs.ts
fi
# An S3-compatible server whose conditional writes are atomic.
if wants seaweedfs; then from_conda_forge SeaweedFS seaweedfs weed stores '>=4.18'; fi
if wants coredns; then from_conda_forge CoreDNS coredns coredns 'the dns probe'; fi
if wants helm && [ -z "${FIREDRILL_HELM:-}" ]; then from_conda_forge Helm kubernetes-helm helm 'the chart' '==4.2.0'; fi

# Ends with what can only be fetched once the system packages are there.
finish() {
  pom=test/kafka/platform/pom.xml kafka=$PWD/test/programs/kafka
  if wants kafka && ! cmp -s $pom "$kafka/fetched.xml"; then
    echo 'setup: fetching Kafka with Maven for the tests' >&2
    rm -rf "$kafka"
    mkdir -p "$kafka"
    cp $pom "$kafka"
    attempt 'fetching Kafka' mvn --batch-mode --file "$kafka/pom.xml" dependency:copy-dependencies -DoutputDirectory="$kafka/libs"
    mv "$kafka/pom.xml" "$kafka/fetched.xml"
  fi
  if wants release; then sh scripts/stand-in-images.sh; fi
  exit 0
}

look_for_commands
if [ -z "$missing" ]; then finish; fi

if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null 2>&1; then
  echo "setup: installing system packages:$debian" >&2
  apt_install_without_services
  look_for_commands
  if [ -z "$missing" ]; then finish; fi
  echo "setup: still not there after the install:$missing" >&2
  exit 1
fi

npm_command='npm test'
if [ "$purpose" = start ]; then npm_command='npm start'; fi
container="mkdir -p node_modules && docker run --rm -it --privileged -v \"\$PWD\":/firedrill -v /firedrill/node_modules -w /firedrill node:26-bookworm"
cat >&2 <<EOF
setup: missing:$missing. Debian, Ubuntu: sudo apt-get install -y --no-install-recommends$debian
setup: Fedora: sudo dnf install -y$fedora. macOS: the lab needs a Linux container: $container $npm_command
EOF
exit 1
