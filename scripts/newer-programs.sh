#!/bin/sh
# Fetches etcd, kubectl and nats-server from Debian's newer suites into test/programs/<suite>/usr/, to be tested
# alongside the installed versions, plus User-Mode Linux for tests that would change this machine. Prints nothing if
# they are already there.
#
# Nothing is installed: apt gets lists, cache and a sources file of its own for as long as this takes, and the packages are
# only unpacked. The mirror is the one that this machine's apt uses.
set -eu
cd "$(dirname "$0")/.."

programs=test/programs
# One line per suite: its name, then the packages. Debian 12's User-Mode Linux panics on processors with AMX, whose
# registers don't fit its buffer.
wanted='trixie etcd-server etcd-client
forky user-mode-linux libc6
sid etcd-server etcd-client kubectl nats-server'

# A suite's folder gets its name once it is complete.
lacking=''
while read -r suite packages; do
  if [ ! -d "$programs/$suite" ]; then lacking="$lacking $suite"; fi
done <<END
$wanted
END
if [ -z "$lacking" ]; then exit 0; fi

go_without() {
  echo "setup: $1: tests of etcd run on this machine's own alone, drills of events on its own nats-server, and what needs a kernel of its own is not tested. To have all, unpack the packages that $0 names into$(
    for suite in $lacking; do printf ' %s' "$programs/$suite"; done
  )" >&2
  exit 0
}

command -v apt-get >/dev/null 2>&1 && command -v dpkg-deb >/dev/null 2>&1 || go_without 'there is no apt here'
# The mirror of Debian's own main archive, also before any lists were fetched: other archives have suites of other names.
mirror=$(apt-get indextargets --format '$(RELEASE) $(COMPONENT) $(REPO_URI)' 'Created-By: Packages' |
  sed -n -E 's,^(bookworm|trixie|forky|sid|stable|testing|unstable) main (.*/debian/?)$,\2,p' | sed -n 1p)
[ -n "$mirror" ] || go_without "apt's sources name no mirror of Debian"

own=$(mktemp -d)
trap 'rm -rf "$own" "$programs"/.coming' EXIT
# The user _apt, as which apt fetches, needs access.
chmod 755 "$own"
keys=/usr/share/keyrings/debian-archive-keyring.gpg
if [ -f "$keys" ]; then signed="[signed-by=$keys] "; else signed=''; fi
for suite in $lacking; do echo "deb $signed$mirror $suite main"; done >"$own/sources.list"
mkdir -p "$own/lists/partial" "$own/cache/archives/partial"
# Hooks that other packages add to apt's updates would act on the machine.
cat >"$own/apt.conf" <<END
Dir::Etc::sourcelist "$own/sources.list";
Dir::Etc::sourceparts "/dev/null";
Dir::State::lists "$own/lists";
Dir::Cache "$own/cache";
APT::Sandbox::User "root";
Acquire::Retries "3";
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
END

# attempt <what> <command…>: runs a command quietly; on failure shows the end of its output.
attempt() {
  what=$1
  shift
  if "$@" >"$own/log" 2>&1; then return 0; fi
  echo "setup: $what failed:" >&2
  tail -n 20 "$own/log" >&2
  exit 1
}

echo "setup: fetching newer versions of etcd, kubectl and nats-server, and user-mode-linux, for the tests:$lacking" >&2
attempt 'fetching the lists of packages' apt-get -c "$own/apt.conf" -q update
while read -r suite packages; do
  case " $lacking " in *" $suite "*) ;; *) continue ;; esac
  rm -rf "$programs/.coming"
  mkdir -p "$programs/.coming" "$own/$suite"
  for package in $packages; do
    (cd "$own/$suite" && attempt "fetching $package of $suite" apt-get -c "$own/apt.conf" -q download "$package/$suite")
  done
  for file in "$own/$suite"/*.deb; do attempt "unpacking $file" dpkg-deb -x "$file" "$programs/.coming"; done
  # It needs its suite's libc, and crashes if the loader is run by hand. So it gets the loader in its working folder.
  kernel=$programs/.coming/usr/bin/linux.uml
  if [ -f "$kernel" ]; then LC_ALL=C sed -i '0,\,/\(lib64/ld-linux-x86-64\.so\.2\),s,,\1\x00,' "$kernel"; fi
  mv "$programs/.coming" "$programs/$suite"
done <<END
$wanted
END
