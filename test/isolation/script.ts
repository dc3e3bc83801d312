// The first import of a benchmark, or of a script that runs drills: isolates it as tests are, and fails it with the
// addresses that it tried to reach. Its threads and children stay in the same isolation.
import { isIsolated, isolate, takeRefused } from "./network.ts";

if (!isIsolated()) {
  process.once("exit", () => {
    const refused = takeRefused();
    if (refused === undefined) return;
    console.error(`${process.argv[1]} ${refused}`);
    process.exitCode = 1;
  });
  isolate();
}
