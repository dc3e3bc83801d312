#!/bin/sh
# Sets up whatever is missing to run firedrill from a checkout, and says nothing when nothing is.
#
#   sh scripts/setup.sh node    what `npm run firedrill` needs: npm packages, and a Node that is new enough
#   sh scripts/setup.sh         what `npm start` needs besides: the lab's system packages
#   sh scripts/setup.sh test    what `npm test` needs besides: a browser, the real command line tools, and Kubernetes
#   sh scripts/setup.sh moto    what `npm test -- moto` needs: all npm packages, Node, moto, OpenTofu and etcd
#   sh scripts/setup.sh hosts   what `npm test -- hosts` needs: systemd, sshd, PostgreSQL with Patroni, Redis and MariaDB
#   sh scripts/setup.sh kafka   what `npm test -- kafka` needs: systemd, sshd, Java, Kafka's jars and NATS
#   sh scripts/setup.sh ci      what `npm test -- ci` needs: act and gitlab-ci-local, which run GitHub's and GitLab's jobs
#   sh scripts/setup.sh kubelets   what `npm test -- kubelets` needs: Java and Maven, to build a Spring Boot service
#   sh scripts/setup.sh toxiproxy  what `npm test -- toxiproxy` needs: Toxiproxy's server, which Go compiles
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
  # The engine warnings are about the Node that runs npm, which may be older than the one that runs firedrill.
  attempt 'npm ci' npm ci $tools --prefer-offline --no-audit --loglevel=error --no-progress
fi

# npm runs scripts with the programs of node_modules/.bin before those of the system. The program itself knows how old Node may be.
node_is_new_enough() { PATH="$PWD/node_modules/.bin:$PATH" node cli/main.js --version >"$log" 2>&1; }

if ! node_is_new_enough; then
  if ! command -v micromamba >/dev/null 2>&1; then
    echo "setup: $(sed 's/; in a checkout.*//' "$log"), or install micromamba, with which this script fetches one for this checkout alone" >&2
    exit 1
  fi
  echo 'setup: fetching Node 24 from conda-forge for this checkout' >&2
  attempt 'fetching Node 24' micromamba create --yes --prefix node_modules/.node --override-channels --channel conda-forge nodejs=24
  ln -sf ../.node/bin/node node_modules/.bin/node
  attempt 'Node 24 of conda-forge' node_is_new_enough
fi
if [ "$purpose" = node ]; then exit 0; fi

# One line per system command: command or pattern of paths, Debian package, Fedora package.
needs='etcd etcd-server etcd
nft nftables nftables
ip iproute2 iproute
unshare util-linux util-linux
nsenter util-linux util-linux'
# Debian keeps the server's programs off the PATH.
postgres="$(command -v initdb || echo '/usr/lib/postgresql/*/bin/initdb') postgresql postgresql-server"
if [ "$purpose" = test ]; then
  needs="$needs
etcdctl etcd-client etcd
curl curl curl
chromium chromium chromium
prometheus prometheus prometheus
nats-server nats-server nats-server
kcat kcat kcat
nginx nginx nginx
sshd openssh-server openssh-server
gawk gawk gawk
mawk mawk mawk
busybox busybox busybox
strace strace strace
xmllint libxml2-utils libxml2
jq jq jq
gcc gcc gcc
aws awscli awscli2
kubectl kubernetes-client kubernetes-client
$postgres"
elif [ "$purpose" = hosts ]; then
  needs="$needs
etcdctl etcd-client etcd
curl curl curl
jq jq jq
sshd openssh-server openssh-server
systemctl systemd systemd
$postgres
patroni patroni patroni
/usr/lib/python3*/*-packages/etcd python3-etcd patroni-etcd
/usr/lib/python3*/*-packages/idna python3-idna python3-idna
pgbouncer pgbouncer pgbouncer
prometheus prometheus prometheus
haproxy haproxy haproxy
redis-server redis-server redis
redis-sentinel redis-sentinel redis
/usr/lib/python3*/*-packages/redis python3-redis python3-redis
mariadbd mariadb-server mariadb-server-galera
/usr/lib/python3*/*-packages/pymysql python3-pymysql python3-PyMySQL"
elif [ "$purpose" = kafka ]; then
  needs="$needs
curl curl curl
jq jq jq
sshd openssh-server openssh-server
systemctl systemd systemd
javac default-jdk-headless java-devel
mvn maven maven
kcat kcat kcat
nats-server nats-server nats-server"
elif [ "$purpose" = kubelets ]; then
  needs="$needs
javac default-jdk-headless java-devel
mvn maven maven"
fi

exists() { [ -e "$1" ]; }

is_installed() {
  # shellcheck disable=SC2086 # a pattern
  case $1 in /*) exists $1 ;; *) command -v "$1" >/dev/null 2>&1 ;; esac
}

# Sets $missing, $debian and $fedora: the commands not found, and the packages that bring them.
look_for_commands() {
  missing='' debian='' fedora=''
  while read -r name debian_package fedora_package; do
    if ! is_installed "$name"; then
      missing="$missing $name"
      case " $debian " in *" $debian_package "*) ;; *) debian="$debian $debian_package" ;; esac
      case " $fedora " in *" $fedora_package "*) ;; *) fedora="$fedora $fedora_package" ;; esac
    fi
  done <<EOF
$needs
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
      prometheus | nats-server | nginx | patroni | haproxy | pgbouncer | redis-server | redis-sentinel)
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

# from_conda_forge <name> <package> <program> <what it tests> [version] [another package]
from_conda_forge() {
  if [ -e "test/programs/$2/bin/$3" ]; then return 0; fi
  if command -v micromamba >/dev/null 2>&1; then
    echo "setup: fetching $1 from conda-forge for the tests" >&2
    attempt "fetching $1" micromamba create --yes --prefix "$PWD/test/programs/$2" --override-channels --channel conda-forge "$2${5:-}" ${6:+"$6"}
    # Otherwise it is written back during the first drills, and delays their journals.
    sync
  else
    echo "setup: the tests of $4 need $1: install micromamba, or put its program at test/programs/$2/bin/$3" >&2
  fi
}

if [ "$purpose" = moto ]; then
  # An AWS emulator, which brings boto3. FIREDRILL_MOTO names the folder of one that is installed already.
  if [ -z "${FIREDRILL_MOTO:-}" ]; then from_conda_forge moto moto moto_server AWS '==5.1.22'; fi
  if [ -z "${FIREDRILL_OPENTOFU:-}" ]; then
    from_conda_forge 'OpenTofu and its AWS provider' opentofu tofu plans '==1.11.5' 'terraform-provider-aws==6.46.0'
  fi
  needs='etcd etcd-server etcd'
fi

if [ "$purpose" = ci ]; then
  from_conda_forge act act act "GitHub's templates" '==0.2.87'
  if [ ! -e test/programs/gitlab-ci-local/node_modules/.bin/gitlab-ci-local ]; then
    echo 'setup: fetching gitlab-ci-local with npm for the tests' >&2
    attempt 'fetching gitlab-ci-local' npm install --prefix test/programs/gitlab-ci-local --ignore-scripts --no-audit --loglevel=error gitlab-ci-local@4.75.1
  fi
  needs='git git git
rsync rsync rsync'
fi

if [ "$purpose" = toxiproxy ]; then
  if [ -z "${FIREDRILL_TOXIPROXY:-}" ] && [ ! -e test/programs/toxiproxy/server ]; then
    if ! command -v go >/dev/null 2>&1; then
      echo 'setup: install Go, or set FIREDRILL_TOXIPROXY to the path of toxiproxy-server' >&2
      exit 1
    fi
    echo 'setup: compiling Toxiproxy with Go for the tests (a minute)' >&2
    attempt 'compiling Toxiproxy' env CGO_ENABLED=0 GOBIN="$PWD/test/programs/toxiproxy" go install github.com/Shopify/toxiproxy/v2/cmd/server@v2.11.0
  fi
  needs='curl curl curl'
fi

if [ "$purpose" = test ]; then
  sh scripts/newer-programs.sh
  PATH="$PWD/node_modules/.bin:$PATH" node --disable-warning=ExperimentalWarning scripts/kubernetes-programs.ts
  # An S3-compatible server whose conditional writes are atomic.
  from_conda_forge SeaweedFS seaweedfs weed stores '>=4.18'
  from_conda_forge CoreDNS coredns coredns 'the dns probe'
fi

# Ends with what can only be fetched once the system packages are there.
finish() {
  pom=test/kafka/platform/pom.xml kafka=$PWD/test/programs/kafka
  if [ "$purpose" = kafka ] && ! cmp -s $pom "$kafka/fetched.xml"; then
    echo 'setup: fetching Kafka with Maven for the tests' >&2
    rm -rf "$kafka"
    mkdir -p "$kafka"
    cp $pom "$kafka"
    attempt 'fetching Kafka' mvn --batch-mode --file "$kafka/pom.xml" dependency:copy-dependencies -DoutputDirectory="$kafka/libs"
    mv "$kafka/pom.xml" "$kafka/fetched.xml"
  fi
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

npm_command='npm start'
if [ "$purpose" = test ]; then npm_command='npm test'; fi
case $purpose in hosts | moto | kafka | ci | kubelets | toxiproxy) npm_command="npm test -- $purpose" ;; esac
container="docker run --rm -it --privileged -v \"\$PWD\":/firedrill -v /firedrill/node_modules -w /firedrill node:24-bookworm"
cat >&2 <<EOF
setup: missing:$missing. Debian, Ubuntu: sudo apt-get install -y --no-install-recommends$debian
setup: Fedora: sudo dnf install -y$fedora. macOS: the lab needs a Linux container: $container $npm_command
EOF
exit 1
