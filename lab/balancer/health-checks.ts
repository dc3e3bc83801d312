import { request } from "node:http";
import { isDeepStrictEqual } from "node:util";
import {
  targetKey,
  type CheckSettings,
  type GroupSettings,
  type NodeHealth,
  type TargetHealth,
  type TargetSettings,
} from "./settings.ts";

const initial: TargetHealth = {
  state: "initial",
  reason: "Elb.InitialHealthChecking",
  description: "Initial health checks in progress",
};
const healthy: TargetHealth = { state: "healthy" };

interface Checked {
  readonly target: TargetSettings;
  readonly check: CheckSettings;
  health: TargetHealth;
  /** Consecutive checks that contradict the current state. */
  against: number;
  next: NodeJS.Timeout | undefined;
}

/** One node's health checks: each target is checked repeatedly, and changes state after enough consecutive results. */
export interface HealthChecks {
  /** From now on these are checked, and no others. */
  follow(groups: Readonly<Record<string, GroupSettings>>): void;
  isHealthy(key: string): boolean;
  all(): NodeHealth;
  close(): void;
}

/** @param changed called at each change of what {@link HealthChecks.all} says */
export function createHealthChecks(changed: () => void): HealthChecks {
  const known = new Map<string, Checked>();

  function judge(checked: Checked, found: TargetHealth): void {
    const { check, health } = checked;
    checked.against = found.state === health.state ? 0 : checked.against + 1;
    // A new target is in service after its first successful check.
    const needed =
      found.state === "unhealthy" ? check.unhealthyAfter : health.state === "initial" ? 1 : check.healthyAfter;
    if (checked.against < needed) return;
    checked.against = 0;
    checked.health = found;
    changed();
  }

  function checkOn(key: string, checked: Checked): void {
    const startedMs = performance.now();
    ask(checked).then(
      (found) => {
        if (known.get(key) !== checked) return;
        judge(checked, found);
        checked.next = setTimeout(
          () => checkOn(key, checked),
          Math.max(0, startedMs + checked.check.everyMs - performance.now()),
        );
      },
      (error: unknown) => process.emitWarning(String(error)),
    );
  }

  return {
    follow(groups) {
      const wanted = new Map(
        Object.entries(groups).flatMap(([group, { targets, check }]) =>
          targets.map((target) => [targetKey(group, target), { target, check }] as const),
        ),
      );
      for (const [key, { next }] of known) {
        if (wanted.has(key)) continue;
        clearTimeout(next);
        known.delete(key);
      }
      for (const [key, { target, check }] of wanted) {
        const before = known.get(key);
        if (before && isDeepStrictEqual(before.check, check)) continue;
        clearTimeout(before?.next);
        const checked: Checked = { target, check, health: before?.health ?? initial, against: 0, next: undefined };
        known.set(key, checked);
        checkOn(key, checked);
      }
      changed();
    },
    isHealthy: (key) => known.get(key)?.health.state === "healthy",
    all: () => Object.fromEntries([...known].map(([key, { health }]) => [key, health])),
    close() {
      for (const { next } of known.values()) clearTimeout(next);
      known.clear();
    },
  };
}

/** Checks a target once, on a new connection. Never rejects: no response is a result too. */
function ask({ target, check: { path, port = target.port, timeoutMs, codes } }: Checked): Promise<TargetHealth> {
  return new Promise((resolve) => {
    const fail = (reason: string, description: string): void => resolve({ state: "unhealthy", reason, description });
    const asked = request({
      host: target.address,
      port,
      path,
      agent: false,
      headers: { "user-agent": "ELB-HealthChecker/2.0", connection: "close" },
    });
    const late = setTimeout(() => {
      fail("Target.Timeout", "Request timed out");
      asked.destroy();
    }, timeoutMs);
    asked.on("response", (answer) => {
      answer.resume();
      const { statusCode = 0 } = answer;
      if (isAmong(statusCode, codes)) resolve(healthy);
      else fail("Target.ResponseCodeMismatch", `Health checks failed with these codes: [${statusCode}]`);
    });
    asked.on("error", () => fail("Target.FailedHealthChecks", "Health checks failed"));
    asked.on("close", () => clearTimeout(late));
    asked.end();
  });
}

function isAmong(status: number, codes: string): boolean {
  return codes.split(",").some((part) => {
    const [from = 0, to = from] = part.split("-").map(Number);
    return status >= from && status <= to;
  });
}
