import { z } from "zod";
import { quoted } from "../../../../scenarios/shell.ts";
import type { ChangeScripts, ScriptPlace } from "./change.ts";
import { findsProcesses, processLibrary } from "../selection/processes.ts";

/** The system calls behind each kind of disk access. Names that the kernel or strace doesn't know are skipped. */
const systemCalls = {
  fsync: ["fsync", "fdatasync", "sync_file_range"],
  read: ["read", "readv", "pread64", "preadv", "preadv2"],
  write: ["write", "writev", "pwrite64", "pwritev", "pwritev2"],
} as const;

const kinds = Object.keys(systemCalls) as (keyof typeof systemCalls)[];

export const callsShape = {
  calls: z
    .array(z.enum(kinds))
    .min(1)
    .default(["fsync"])
    .describe("Which calls to hit: `fsync` includes fdatasync; `read` and `write` only apply to files"),
  oneIn: z
    .int()
    .min(2)
    .max(65_535)
    .optional()
    .describe("Only every nth call of each thread, such as `10`; defaults to every call"),
};

interface HitCalls {
  readonly calls: readonly (keyof typeof systemCalls)[];
  readonly oneIn?: number | undefined;
}

/** `fsync and write`, `one in 10 calls of fsync` */
export function callWords({ calls, oneIn }: HitCalls): string {
  return `${oneIn === undefined ? "" : `one in ${oneIn} calls of `}${calls.join(" and ")}`;
}

/** Files that a process opens briefly, such as one per request, are closed before strace learns about them. */
export const missesSomeFiles = ({ calls }: HitCalls): boolean => calls.some((call) => call !== "fsync");

const tracerLibrary = `
tracer_of() { cat /proc/"$1"/task/*/status 2>/dev/null | sed -n 's/^TracerPid:[[:space:]]*//p' | grep -v '^0$' | sort -u; }
is_ours() {
  for tracer in $(tracer_of "$1"); do if grep -q "$d/" "/proc/$tracer/cmdline" 2>/dev/null; then return 0; fi; done
  return 1
}`;

/** Lists the processes' open files: anything with a path that is not a device, pipe or socket. */
const openFiles = `
open_files() {
  while read -r pid since comm; do
    ls -l "/proc/$pid/fd" 2>/dev/null | sed -n 's|^.* -> \\(/.*\\)$|\\1|p' | while IFS= read -r file; do
      case $file in /proc/* | /sys/* | /dev/* | "$d"/*) ;; *) if [ -f "/proc/$pid/root$file" ]; then printf '%s\\n' "$file"; fi ;; esac
    done
  done < processes | sort -u
}`;

/**
 * Scripts that make `strace` tamper with the disk calls of processes. No other process is affected, and however strace
 * exits, the kernel lets them continue as before. A process that replaces one that exited is hit too, as it would be by
 * a real disk.
 *
 * @param does in strace syntax, such as `error=EIO`
 */
export function tampersWith({ calls, oneIn }: HitCalls, does: string, { process }: ScriptPlace): ChangeScripts {
  const names = calls.flatMap((call) => systemCalls[call].map((name) => `?${name}`)).join(",");
  const onFiles = missesSomeFiles({ calls });
  const library = `${processLibrary(process!)}${tracerLibrary}`;
  // A call that is still delayed has no result yet: the disk may hang for longer than we watch.
  const hit = `grep -q -e DELAYED -e INJECTED${oneIn === undefined ? " -e '^[^=]*$'" : ""}`;
  const injects = quoted(`inject=${names}:${does}${oneIn === undefined ? "" : `:when=${oneIn}+${oneIn}`}`);
  // The log contains no data, since raw arguments are numbers. Its own path is included so that there is a path filter
  // even if no file is open.
  const keeper = `${library}${openFiles}
attach() {
  set --
  ${
    onFiles
      ? `set -- -P "$d/calls"
  open_files > files
  while IFS= read -r file; do set -- "$@" -P "$file"; done < files`
      : ""
  }
  while read -r pid since comm; do set -- "$@" -p "$pid"; done < processes
  strace -f -qq -A -o "$d/calls" -e raw=all -e ${quoted(`trace=${names}`)} -e ${injects} "$@" 2> trouble &
  strace=$!
}
has_changed() {
  # Checked first: strace also exits with its processes, which may happen at any time.
  if is_alive "$strace"; then tracing=yes; else tracing=; fi
  while read -r pid since comm; do
    if ! runs "$pid" "$since"; then
      processes > found
      if [ -s found ]; then mv found processes; return 0; fi
      return 1
    fi
  done < processes
  # If someone killed strace, they want the fault to end.
  [ -n "$tracing" ] || exit
  ${onFiles ? "open_files > found; grep -qvxFf files found" : "return 1"}
}
attach
while sleep 1 && [ -e restore.sh ]; do
  # An empty log is left alone, or a first call could be erased before it was read.
  if [ -s calls ]; then
    if ${hit} calls; then : > hit; fi
    : > calls
  fi
  if has_changed; then
    kill "$strace" 2>/dev/null
    # It can hang while it detaches from a process whose threads are exiting.
    tries=0
    while is_alive "$strace"; do
      tries=$((tries + 1))
      if [ "$tries" = 30 ]; then kill -KILL "$strace"; fi
      nap
    done
    wait "$strace"
    attach
  fi
done`;
  return {
    check: `${findsProcesses(process!)}
${tracerLibrary}
if ! command -v strace > /dev/null; then
  echo 'refused: strace is missing; install the strace package'
elif ! said=$(strace -qq -o /dev/null -e trace=none -e ${injects} true 2>&1); then
  echo "refused: strace can't do this there: $(echo $said)"
fi
processes | while read -r pid since comm; do
  for tracer in $(tracer_of "$pid"); do echo "refused: $comm ($pid) is already traced by $(cat "/proc/$tracer/comm") ($tracer)"; done
  # This needs the same permission as tracing.
  if ! (: < "/proc/$pid/mem") 2>/dev/null; then echo "refused: not allowed to trace $comm ($pid): log in as root; a container needs the capability SYS_PTRACE"; fi
done`,
    begin: `${library}
processes > processes
[ -s processes ]
: > calls
d=$d setsid /bin/sh -c ${quoted(keeper)} < /dev/null > /dev/null 2>&1 &
echo $! > keeper
tries=0
while read -r pid since comm; do
  # It may crash at its first call, before we see it being traced.
  until is_ours "$pid" || ! runs "$pid" "$since"; do
    tries=$((tries + 1))
    if [ "$tries" = 200 ] || ! is_alive "$(cat keeper)"; then echo "strace can't trace $comm ($pid): $(cat trouble)"; exit 1; fi
    nap
  done
done < processes`,
    restore: `${library}
if [ -e keeper ]; then
  kill -TERM "-$(cat keeper)" 2>/dev/null
  tries=0
  for pid in $(cut -d ' ' -f 1 processes); do
    while is_ours "$pid"; do
      tries=$((tries + 1))
      if [ "$tries" = 30 ]; then kill -KILL "-$(cat keeper)"; fi
      if [ "$tries" = 60 ]; then echo "strace does not detach from $pid"; exit 1; fi
      nap
    done
  done
  # It may still hang on to a process that has been replaced.
  kill -KILL "-$(cat keeper)" 2>/dev/null
fi
echo "strace has detached from $(cut -d ' ' -f 3 processes 2>/dev/null | sort -u | tr '\\n' ' ')"`,
    seen: `${library}
if [ ! -e "$d" ]; then
  for pid in $(pids); do
    if is_ours "$pid"; then echo "took strace is still attached to process $pid"; exit; fi
  done
  echo 'not it is not being traced'
elif ! is_alive "$(cat "$d/keeper")"; then echo 'not strace was killed'
elif ${hit} "$d/calls" 2>/dev/null || [ -e "$d/hit" ]; then echo ${quoted(`took calls were hit: ${does}${onFiles ? ", on files that it keeps open" : ""}`)}
else echo 'idle no call was hit'; fi`,
  };
}
