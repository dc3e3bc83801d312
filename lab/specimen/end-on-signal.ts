/** Exits when its pod is terminated, once `close` has finished the work in progress. */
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
