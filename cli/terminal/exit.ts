/**
 * Ends this process now. Node's own exit waits for its file calls, and one on a dead mount never returns: the process
 * then replaces itself with a shell, which only exits.
 */
export function exitNow(code = process.exitCode): never {
  if (process.getActiveResourcesInfo().some((resource) => /^(?:FSReq|CloseReq|GetAddrInfoReq)/.test(resource)))
    process.on("exit", (final) => process.execve?.("/bin/sh", ["sh", "-c", `exit ${final}`], {}));
  return process.exit(code);
}
