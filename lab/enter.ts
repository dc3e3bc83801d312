// The command line loads this file without the rest of the lab, so it imports nothing from there.

/**
 * The arguments of `nsenter` that run a command in a lab's network and files, in the current working folder, and the
 * variables that it needs there.
 *
 * @param pid a process in the lab's namespaces
 * @param seesProcesses whether it also joins the lab's processes, so that an id from `ps` works with `kill`. nsenter
 *   then forks, and `setpriv` ends the command with it; otherwise the command replaces nsenter.
 */
export function entering(
  pid: number,
  command: readonly string[],
  { seesProcesses }: { readonly seesProcesses: boolean },
): { args: string[]; variables: Record<string, string> } {
  const start = seesProcesses
    ? ["-p", "--", "setpriv", "--pdeathsig", "TERM", "env", "-C", process.cwd()]
    : [`--wd=${process.cwd()}`, "--"];
  return {
    args: ["--preserve-credentials", "-t", String(pid), "-U", "-n", "-m", ...start, ...command],
    // No outside proxy is reachable there.
    variables: { NO_PROXY: "*", no_proxy: "*" },
  };
}
