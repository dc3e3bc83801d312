import assert from "node:assert/strict";
import { afterTest } from "../scratch.ts";
import { createNamespace, newUser, useCluster } from "./cluster/index.ts";
import type { WorkloadOptions } from "./cluster/manifests.ts";
import type { Namespace } from "./cluster/namespace.ts";
import type { User } from "./cluster/user.ts";

/** What the independent client saw from the fault on. */
interface Seen {
  readonly sent: number;
  readonly failed: number;
  readonly failingMs: number;
}

interface Row {
  readonly drill: string;
  readonly set?: readonly string[];
  readonly slo: string;
  readonly flaw: readonly [what: string, options: WorkloadOptions];
  /** The SLO, as the independent client judges it. */
  isMet(seen: Seen): boolean;
}

const earlyReady = [
  "is ready before it listens",
  { readinessProbe: false, args: ["--start-ms=15000"] },
] as const satisfies Row["flaw"];
const abruptExit = ["exits at once on SIGTERM", { args: ["--drain-ms=0"] }] as const satisfies Row["flaw"];
const noneFailed = { slo: "no request fails", isMet: ({ failed }: Seen) => failed === 0 };
const succeeded = (share: number) => ({
  slo: "requests keep succeeding",
  isMet: ({ sent, failed }: Seen) => 1 - failed / sent >= share,
});

const rows: readonly Row[] = [
  { drill: "pod-kill", flaw: earlyReady, ...succeeded(0.9) },
  { drill: "pod-kill-half", flaw: earlyReady, ...succeeded(0.85) },
  { drill: "service-pod-kill-under-load", flaw: earlyReady, ...succeeded(0.9) },
  { drill: "pod-crash", flaw: earlyReady, ...succeeded(0.85) },
  { drill: "pod-evict", flaw: earlyReady, ...noneFailed },
  { drill: "rollout-under-load", flaw: abruptExit, ...noneFailed },
  {
    drill: "pod-frozen",
    set: ["frozen-for=30s", "served-again-within=20s"],
    flaw: ["has no readiness probe", { readinessProbe: false }],
    slo: "requests are routed around it",
    isMet: (seen) => seen.failingMs < 20_000,
  },
];

describe("the catalogue's pod drills, with one namespace's rights and only a workload's name", function () {
  this.timeout("6m");
  useCluster();
  let team: Namespace;
  let user: User;
  before(async () => {
    team = await createNamespace("catalogue", { labels: { drills: "allowed" } });
    user = newUser({ kubeconfig: await team.admin() });
    await user.expectExit(0, "init", "--namespace", team.name);
    // The application is PID 1 without a shell, and the admin role lacks the right to freeze or kill that.
    await team.kubectl("create", "role", "signals", "--verb=patch", "--resource=pods/ephemeralcontainers");
    await team.kubectl("create", "rolebinding", "signals", "--role=signals", `--serviceaccount=${team.name}:team`);
  });

  for (const { drill, set = [], slo, flaw, isMet } of rows) {
    for (const verdict of ["held", "broken"]) {
      const isSound = verdict === "held";
      const name = `${drill}-${isSound ? "sound" : "flawed"}`;
      it(`${drill} is ${verdict} if the workload ${isSound ? "is sound" : flaw[0]}`, async () => {
        await team.deploy(name, isSound ? {} : flaw[1]);
        afterTest(() => team.kubectl("delete", `deployment/${name}`, `service/${name}`, "--wait=false"));
        const client = await team.client(name);

        const settings = [`workload=${name}`, ...set].flatMap((one) => ["--set", one]);
        const { code, stdout, stderr } = await user.firedrill("run", drill, ...settings, "--yes");
        const [fromMs, toMs] = ["inject", "done"].map((phase) =>
          Date.parse(new RegExp(`^(\\S+) .*phase: ${phase}`, "m").exec(stdout)?.[1] ?? ""),
        );
        const answers = (await client.stop()).answers.filter(({ atMs }) => atMs >= fromMs! && atMs <= toMs!);
        const failures = answers.filter(({ outcome }) => outcome !== "200").map(({ atMs }) => atMs);
        const seen = {
          sent: answers.length,
          failed: failures.length,
          failingMs: (failures.at(-1) ?? 0) - (failures[0] ?? 0),
        };
        const output = `the client saw ${JSON.stringify(seen)}\n${stdout}${stderr}`;
        assert.equal(code, isSound ? 0 : 1, output);
        assert.equal(user.report().slos.find((one) => one.name === slo)?.verdict, verdict, output);
        assert.ok(seen.sent > 0, output);
        assert.equal(isMet(seen), isSound, output);
      });
    }
  }
});
