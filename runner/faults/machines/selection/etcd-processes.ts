/**
 * Which process is which etcd member. Ports and names don't tell: a proxy can hold both of a member's ports, and
 * `etcd grpc-proxy` is called etcd too. But only the member writes its write-ahead log, and each file of that log
 * starts with the ids of the member and its cluster.
 */
import { quoted } from "../../../../scenarios/shell.ts";
import type { EtcdMember, EtcdState } from "../../../core/index.ts";
import { processLibrary, type ProcessRef } from "./processes.ts";

/** A hexadecimal id as a protobuf varint, in hexadecimal. */
function varint(id: string): string {
  const bytes: number[] = [];
  let rest = BigInt(`0x0${id}`);
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]).toString("hex");
}

/**
 * `member_of <pid>` prints the ids of the members whose logs it has open for writing, and fails if that can't be read.
 * The pattern is `etcdserverpb.Metadata`, a file's second record.
 */
const memberLibrary = ({ clusterId, members }: EtcdState): string => `
member_of() {
  readlink "/proc/$1/exe" > /dev/null 2>&1 || return 1
  headers=
  for fd in $(ls -l "/proc/$1/fd" 2>/dev/null | sed -n 's/^l.w.* \\([0-9][0-9]*\\) -> .*-[0-9a-f]\\{16\\}\\.wal.\\{0,1\\}$/\\1/p'); do
    headers="$headers-$(od -An -v -tx1 -N128 "/proc/$1/fd/$fd" 2>/dev/null | tr -d ' \\n')"
  done
  case $headers in '') return ;; *[0-9a-f]*) ;; *) return 1 ;; esac
${members.map(({ id }) => `  case $headers in *08${varint(id)}10${varint(clusterId)}*) echo ${id} ;; esac`).join("\n")}
}`;

const unreadable =
  'echo "refused: cannot read the open files of $comm ($pid) to see which etcd member it is: log in as root, as its user, or as a user with passwordless sudo, and make sure that od is installed"';

export const nameTheProcess =
  "name the member's own process, such as process: { container: etcd } or { unit: etcd.service }";

/** Prints `member: <id>` for each member among these processes. */
export const findsMembers = (
  process: ProcessRef,
  etcd: EtcdState,
): string => `${processLibrary(process)}${memberLibrary(etcd)}
processes | while read -r pid since comm; do
  if ids=$(member_of "$pid"); then
    for id in $ids; do echo "member: $id"; done
  elif [ "$comm" = etcd ] && is_alive "$pid"; then ${unreadable}
  fi
done`;

/** Refuses any of these processes that is neither this member nor started by it. */
export const verifiesMember = (
  process: ProcessRef,
  etcd: EtcdState,
  { id, name }: EtcdMember,
): string => `${processLibrary(process)}${memberLibrary(etcd)}
selected=" $(echo $(pids)) "
processes | while read -r pid since comm; do
  case $selected in *" $(parent_of "$pid") "*) continue ;; esac
  if ! ids=$(member_of "$pid"); then
    if is_alive "$pid"; then ${unreadable}; fi
  elif [ "$ids" != ${id} ]; then
    echo "refused: $comm ($pid)" ${quoted(`listens on port ${process.port}, but is not etcd member ${name.replaceAll(/[\s\\]/g, " ") || id}, as it doesn't write that member's log; if it is a proxy or a tunnel, list the member's own address under machines in the environment file, or ${nameTheProcess}`)}
  fi
done`;
