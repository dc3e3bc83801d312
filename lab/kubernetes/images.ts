/** The only images that the lab's nodes can pull: there is no registry. */
import { createHash } from "node:crypto";
import { join, relative } from "node:path";
import { labProgram, paths } from "../mounts.ts";
import { usualPath } from "./kubelet/runtime/root-folder.ts";

/** Instead of a container image: a program of the host, run in its own root. */
export interface Image {
  readonly name: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly files: Readonly<Record<string, string>>;
  /** Files and folders of the machine that appear in it, read-only. */
  readonly mounts?: readonly { readonly source: string; readonly target: string }[];
  readonly sizeBytes: number;
}

/**
 * Runs as the program's parent, as tini does in a real image: the kernel shields the first process of a container from
 * STOP and KILL that come from within.
 */
const script = String.raw`"$@" &
child=$!
trap 'kill -TERM $child' TERM INT
while :; do
  wait $child
  code=$?
  kill -0 $child 2>/dev/null || exit $code
done
`;

const path = "/srv/init";

/** What an image needs for it: its own program comes after the entrypoint. */
const underInit = { entrypoint: ["sh", path], files: { [path]: script } } as const;

/** The program that such an image runs, for use outside a container. */
export const programOf = ({ entrypoint }: Image): readonly string[] => entrypoint.slice(underInit.entrypoint.length);

/**
 * One of the lab's own programs, at the same paths as on the machines: Node's compile cache is keyed by path.
 *
 * @param program its path below lab/, without an extension
 */
const nodeProgram = (name: string, program: string): Image => ({
  name,
  // A small heap: two dozen of these run on one computer.
  entrypoint: [...underInit.entrypoint, paths.node, "--max-semi-space-size=1", labProgram(program)],
  command: [],
  env: { NODE_NO_WARNINGS: "1", NODE_COMPILE_CACHE: paths.cache },
  files: underInit.files,
  mounts: [paths.runtime, paths.install, paths.cache].map((path) => ({ source: path, target: path })),
  sizeBytes: 120_000_000,
});

export const etcd: Image = {
  name: "quay.io/coreos/etcd",
  entrypoint: [],
  command: ["etcd"],
  env: { PATH: `${paths.programs}:${usualPath}` },
  files: {},
  mounts: [{ source: paths.programs, target: paths.programs }],
  sizeBytes: 21_000_000,
};

const runtime = "/opt/firedrill/runtime";
const install = "/opt/firedrill/install";

export const firedrill: Image = {
  name: "firedrill/firedrill",
  entrypoint: [
    join(runtime, relative(paths.runtime, paths.node)),
    `${install}/${relative(paths.install, paths.app)}/cli/main.js`,
  ],
  command: [],
  env: { NODE_NO_WARNINGS: "1" },
  files: {},
  mounts: [
    { source: paths.runtime, target: runtime },
    { source: paths.install, target: install },
  ],
  sizeBytes: 250_000_000,
};

/** The lab's own Node, for observers. */
const node: Image = {
  name: "docker.io/library/node",
  entrypoint: [],
  command: ["node"],
  env: { PATH: `${runtime}/bin:${usualPath}` },
  files: {},
  mounts: [{ source: paths.runtime, target: runtime }],
  sizeBytes: 80_000_000,
};

export const nats: Image = {
  name: "docker.io/library/nats",
  entrypoint: [...underInit.entrypoint, "nats-server"],
  command: [],
  env: { PATH: `${paths.programs}:${usualPath}` },
  files: underInit.files,
  mounts: [{ source: paths.programs, target: paths.programs }],
  sizeBytes: 18_000_000,
};

/**
 * Does nothing until it is told to end. A shell that reads from a pipe which nobody writes to: 150 KB, and unlike
 * `sleep` it handles SIGTERM although it is process 1.
 */
export const pause: Image = {
  name: "registry.k8s.io/pause",
  entrypoint: ["/pause"],
  command: [],
  env: {},
  files: {
    "/pause": `#!/bin/sh
trap 'exit 0' TERM INT
mkfifo /tmp/pause
while :; do read -r nothing; done <> /tmp/pause
`,
  },
  sizeBytes: 686_720,
};

const shell: Image = {
  name: "docker.io/library/busybox",
  entrypoint: [],
  command: ["sh"],
  env: {},
  files: {},
  sizeBytes: 2_213_888,
};

export const linkerd = nodeProgram("lab/linkerd", "specimen/linkerd/main");

export const specimen = nodeProgram("lab/specimen", "specimen/services/main");

export const metricsServer = nodeProgram("lab/metrics-server", "autoscaling/metrics-server");

export const thumbnails = nodeProgram("lab/thumbnails", "autoscaling/thumbnails");

/**
 * A tiny keep-alive web server in Perl, which every Debian has: 2 MB each, where Node would take 40. `/` names the pod;
 * `/healthz` is 503 while /tmp/unready exists. After SIGTERM, it goes on serving for `DRAIN_SECONDS`.
 */
const program = String.raw`use strict;
use Socket;
my ($pod, $node, $zone) = map { $ENV{$_} // '-' } qw(POD_NAME NODE_NAME ZONE);
my $port = $ENV{PORT} // 8080;
$| = 1;
$SIG{PIPE} = 'IGNORE';
$SIG{TERM} = $SIG{INT} = sub { print "web: shutting down\n"; $ENV{DRAIN_SECONDS} ? alarm $ENV{DRAIN_SECONDS} : exit 0 };
$SIG{ALRM} = sub { exit 0 };
socket(my $server, PF_INET, SOCK_STREAM, 0) or die "socket: $!";
setsockopt($server, SOL_SOCKET, SO_REUSEADDR, 1);
bind($server, sockaddr_in($port, INADDR_ANY)) or die "web: port $port: $!\n";
listen($server, 128) or die "listen: $!";
print "web: $pod listens on $port\n";

sub answer {
  my ($method, $path) = @_;
  return (200, "$pod $node $zone\n") if $path =~ m{^/(\?|$)};
  return -e '/tmp/unready' ? (503, "not ready\n") : (200, "ok\n") if $path =~ m{^/healthz};
  return (404, "there is no $path\n");
}

my %clients;
for (;;) {
  my $ready = '';
  vec($ready, $_, 1) = 1 for fileno($server), keys %clients;
  select($ready, undef, undef, undef) > 0 or next;
  for my $fd (grep { vec($ready, $_, 1) } keys %clients) {
    my $client = $clients{$fd};
    my $got = sysread($client->{socket}, $client->{text}, 8192, length $client->{text});
    if (!$got) { delete $clients{$fd}; next }
    while ($client->{text} =~ /^(\S+) (\S+) HTTP\/1\.(\d)\r\n((?:[^\r\n]+\r\n)*)\r\n/) {
      my ($method, $path, $minor, $headers, $end) = ($1, $2, $3, $4, $+[0]);
      my $body = $headers =~ /^content-length:\s*(\d+)/mi ? $1 : 0;
      last if length($client->{text}) < $end + $body;
      substr($client->{text}, 0, $end + $body) = '';
      my ($status, $text) = answer($method, $path);
      my $close = $headers =~ /^connection:\s*close/mi || $minor == 0;
      my $head = sprintf "HTTP/1.1 %d %s\r\ncontent-type: text/plain\r\ncontent-length: %d\r\nconnection: %s\r\n\r\n",
        $status, $status == 200 ? 'OK' : 'Not OK', length $text, $close ? 'close' : 'keep-alive';
      syswrite($client->{socket}, $method eq 'HEAD' ? $head : $head . $text);
      if ($close) { delete $clients{$fd}; last }
    }
    delete $clients{$fd} if exists $clients{$fd} && length $client->{text} > 65536;
  }
  if (vec($ready, fileno($server), 1) && accept(my $socket, $server)) {
    $clients{fileno $socket} = { socket => $socket, text => '' };
  }
}
`;

export const web: Image = {
  name: "lab/web",
  entrypoint: [...underInit.entrypoint, "perl", "/srv/web"],
  command: [],
  env: {},
  files: { ...underInit.files, "/srv/web": program },
  sizeBytes: 4_000_000,
};

const images: readonly Image[] = [
  etcd,
  firedrill,
  linkerd,
  metricsServer,
  nats,
  node,
  pause,
  shell,
  specimen,
  thumbnails,
  web,
];

const aliases: Readonly<Record<string, Image>> = {
  pause,
  busybox: shell,
  "registry.k8s.io/etcd": etcd,
  "gcr.io/etcd-development/etcd": etcd,
};

/** @param reference with or without a tag or digest; every tag of a name is the same image */
export function findImage(reference: string): Image | undefined {
  const name = nameOf(reference);
  return images.find((image) => image.name === name || image.name === fullName(name)) ?? aliases[name];
}

export function imagesOnNode(): { names: string[]; sizeBytes: number }[] {
  return images.map(({ name, sizeBytes }) => ({ names: [`${name}:latest`], sizeBytes }));
}

export const imageId = (image: Image): string =>
  `sha256:${createHash("sha256").update(JSON.stringify(image)).digest("hex")}`;

/** Why it can't be pulled, in containerd's words for a name that no registry knows. */
export function pullError(reference: string): string {
  const name = nameOf(reference);
  const full = `${fullName(name)}${reference.slice(name.length) || ":latest"}`;
  return (
    `failed to pull and unpack image "${full}": failed to resolve image: pull access denied, repository does not exist or ` +
    "may require authorization: server message: insufficient_scope: authorization failed"
  );
}

/** Without tag and digest. A colon before a slash belongs to a registry's port. */
const nameOf = (reference: string): string => reference.replace(/@.*$/, "").replace(/:[^:/]*$/, "");

/** Completes a name as Docker does. */
function fullName(name: string): string {
  const [first = "", ...rest] = name.split("/");
  if (rest.length === 0) return `docker.io/library/${name}`;
  return /[.:]|^localhost$/.test(first) ? name : `docker.io/${name}`;
}
