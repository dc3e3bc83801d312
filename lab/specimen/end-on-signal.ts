/**
 * Exits when its pod is terminated: once, and only after work in progress has finished.
 *
 * @param close resolves when that is done
 */
export function endOnSignal(close: () => Promise<unknown>, log: (line: string) => void): void {
  let ending = false;
  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    process.on(signal, () => {
      if (ending) return;
      ending = true;
      log(`${signal}: finishing work in progress`);
      close().then(
        () => process.exit(0),
        (error: unknown) => log(String(error)),
      );
    });
  }
}
