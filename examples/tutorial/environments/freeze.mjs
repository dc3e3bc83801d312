// Pauses or resumes the reviews service. `check` exits with 0 if it is frozen.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";

const pidFile = "frozen.pid";
const ask = () => fetch("http://127.0.0.1:7081/", { signal: AbortSignal.timeout(3000) });

const actions = {
  async pause() {
    const pid = Number((await ask()).headers.get("reviews-pid"));
    if (!(pid > 1)) throw new Error("something other than reviews.mjs listens on port 7081");
    // Saved first, since a frozen service can't be asked for it.
    writeFileSync(pidFile, String(pid));
    process.kill(pid, "SIGSTOP");
  },

  resume() {
    if (!existsSync(pidFile)) return;
    try {
      process.kill(Number(readFileSync(pidFile, "utf8")), "SIGCONT");
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
    rmSync(pidFile);
  },

  async check() {
    const isFrozen = await ask().then(
      () => false,
      (error) => error.name === "TimeoutError",
    );
    process.exit(isFrozen ? 0 : 1);
  },
};

await actions[process.argv[2]]();
