import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { causeWords } from "../../../../reports/words/survey-causes.ts";
import { listProcesses, parseProcesses } from "../../../../runner/campaigns/survey/causes/processes.ts";
import type { Exit, FailedWindow, Timeline } from "../../../../runner/campaigns/survey/causes/timeline.ts";
import { failing, find, probed, summary, type Setup } from "./configured.ts";

const sleeps = (seconds: number) => ({ ...probed, lifecycle: { preStop: { sleep: { seconds } } } });
const cut = (atMs: number): FailedWindow => ({
  fromMs: atMs,
  toMs: atMs + 100,
  how: "closed",
  via: "kept",
  wasCut: true,
});
const atEntry = (windows: FailedWindow[]) =>
  windows.map((one): FailedWindow => ({ ...one, how: "error", via: "entry" }));
const killed = { atMs: 30_000, exitCode: 137, killedAfterSeconds: 30 };

/** An old pod is told to stop at 0. */
function stopped(exit: Partial<Exit>, failures: FailedWindow[] = [], readyMs = 20_000): Partial<Timeline> {
  const exits = [{ container: "app", atMs: 0, exitCode: 0, ...exit }];
  return {
    failures: failures.toSorted((a, b) => a.fromMs - b.fromMs),
    readyMs: [readyMs],
    stops: [{ pod: "web-1", atMs: 0, downMs: exits[0]!.atMs + 500, exits }],
  };
}

/** The pod's other container exits at once, and the new pod is ready at that moment. */
function afterHelper(failures: FailedWindow[]): Partial<Timeline> {
  const exits = [
    { container: "logs", atMs: 0, exitCode: 0 },
    { container: "app", atMs: 6000, exitCode: 0 },
  ];
  return { ...stopped({}, failures, 0), stops: [{ pod: "web-1", atMs: 0, downMs: 6500, exits }] };
}

/** Each is the child of the one before. With `!`, it has no handler for SIGTERM. */
function running(...names: string[]): Setup {
  const all = names.map((name, parent) => ({
    pid: parent + 1,
    parent,
    name: name.replace("!", ""),
    takesSigterm: !name.endsWith("!"),
  }));
  return { processes: new Map([["app", { all, hasSleep: true }]]) };
}

const tcpProbed = { readinessProbe: { tcpSocket: { port: 8080 } } };
const pooler = (app: object): Setup => ({ app, protocol: "tcp" });
const elsewhere = { readinessProbe: { httpGet: { path: "/ping", port: 9000 } } };
const refused = failing(0, 1000);

describe("the causes of losses while pods are replaced", () => {
  const rows: [string, string, Setup, Partial<Timeline>][] = [
    [
      "kept connections are cut after a sleep",
      "exits-with-requests",
      { app: sleeps(5) },
      stopped({ atMs: 5000 }, [cut(4900)]),
    ],
    ["they are cut without a sleep", "no-prestop, exits-with-requests", {}, stopped({}, [...refused, cut(0)])],
    [
      "they are closed in good order, and new ones refused",
      "no-prestop $",
      {},
      stopped({}, [...refused, { ...refused[1]!, via: "kept" }, ...atEntry(refused)]),
    ],
    [
      "it dies of the signal while no request is under way",
      "no-prestop, exits-with-requests?",
      {},
      stopped({ exitCode: 143 }, refused),
    ],
    ["Puma drains, and exits with 1 as PID 1", "no-prestop $", running("puma"), stopped({ exitCode: 1 }, refused)],
    ["an unknown program chooses its exit code", "no-prestop $", {}, stopped({ exitCode: 1 }, refused)],
    [
      "Puma drains, and raises the signal again",
      "no-prestop $",
      running("tini", "ruby3.1"),
      stopped({ exitCode: 143 }, refused),
    ],
    [
      "Puma does cut a request off",
      "no-prestop, exits-with-requests",
      running("puma"),
      stopped({ exitCode: 1 }, [...refused, cut(0)]),
    ],
    [
      "Python has no handler",
      "no-prestop, exits-with-requests?",
      running("tini", "python3!"),
      stopped({ exitCode: 143 }, refused),
    ],
    [
      "Go's runtime ends PID 1",
      "no-prestop, exits-with-requests?",
      running("server"),
      stopped({ exitCode: 2 }, refused),
    ],
    [
      "npm exits with 1 as its shell dies",
      "no-prestop, no-sigterm, exits-with-requests?",
      running("npm", "sh!", "node"),
      stopped({ exitCode: 1 }, refused),
    ],
    ["a JVM exits as all of them do", "no-prestop $", running("java"), stopped({ exitCode: 143 }, refused)],
    [
      "a container that it needs exits first, as the new pod gets ready",
      "no-prestop $",
      { app: sleeps(5) },
      afterHelper([...failing(0, 1000, "error"), { ...failing(250, 500, "error")[0]!, via: "kept", pod: "web-1" }]),
    ],
    [
      "a log shipper exits first, and the new pod answers with errors",
      "ready-before-listening $",
      { app: sleeps(5) },
      afterHelper(failing(0, 5000, "error")),
    ],
    [
      "Apache keeps no connections, and answers with errors once PHP-FPM has exited",
      "no-prestop $",
      { app: sleeps(5) },
      { ...afterHelper([...failing(250, 750, "error"), ...atEntry(failing(250, 750))]), readyMs: [4700] },
    ],
    [
      "such errors could also be the new pod's",
      "no-prestop? $, ready-before-listening? $",
      { app: sleeps(5) },
      afterHelper(failing(0, 1000, "error")),
    ],
    ["a sleep is too short", "no-prestop $", { app: sleeps(1) }, stopped({ atMs: 1000 }, failing(1000, 2000))],
    [
      "nginx takes SIGTERM as a fast shutdown",
      "no-prestop $, exits-with-requests $",
      running("nginx", "nginx"),
      stopped({}, [...refused, cut(0)]),
    ],
    [
      "npm runs it in a shell",
      "no-sigterm, exits-with-requests",
      { app: sleeps(5), ...running("npm", "sh!", "node") },
      stopped({ atMs: 5000, exitCode: 1 }, [cut(4900)]),
    ],
    [
      "npm's shell has replaced itself",
      "exits-with-requests",
      { app: sleeps(5), ...running("npm", "node") },
      stopped({ atMs: 5000 }, [cut(4900)]),
    ],
    ["a shell is PID 1", "no-sigterm", running("sh!", "node"), stopped(killed, [cut(29_900)])],
    [
      "only the manifest shows a shell",
      "no-sigterm?, killed-after-grace?",
      { app: { command: ["sh", "-c", "node ."] } },
      stopped(killed),
    ],
    [
      "a worker is PID 1 without a handler",
      "no-sigterm",
      { server: undefined, ...running("python3!") },
      stopped(killed),
    ],
    [
      "a worker gets the signal and goes on",
      "killed-after-grace",
      { server: undefined, ...running("tini!", "rq") },
      stopped(killed),
    ],
    ["only a sidecar is killed", "killed-after-grace", {}, stopped({ ...killed, container: "logs" })],
    ["its sleep takes all of the grace period", "killed-after-grace $", { app: sleeps(30) }, stopped(killed)],
    [
      "it refuses connections, and waits for its clients until it is killed",
      "no-prestop, killed-after-grace",
      {},
      stopped(killed, refused),
    ],
    [
      "a pooler closes its clients' connections",
      "exits-with-requests",
      pooler({ ...sleeps(5), ...tcpProbed }),
      stopped({ atMs: 5000 }, atEntry(failing(5000, 5500))),
    ],
    [
      "a pooler has no sleep, and only TCP is measured",
      "no-prestop, exits-with-requests?",
      pooler(tcpProbed),
      stopped({}, refused),
    ],
    [
      "a cache's connections time out too, though the new pod has passed a TCP probe",
      "no-prestop, exits-with-requests?",
      pooler(tcpProbed),
      stopped({}, [...failing(0, 500), ...failing(500, 1000, "silent"), ...atEntry(refused)], -200),
    ],
    [
      "a new cache accepts connections, and its callers fail",
      "slow-start-tcp-probe",
      pooler({ ...sleeps(5), ...tcpProbed }),
      stopped({ atMs: 5000 }, atEntry(failing(20_000, 24_000))),
    ],
    [
      "an entry URL fails far from any stop or start",
      "",
      { app: sleeps(5) },
      stopped({ atMs: 5000 }, atEntry(failing(12_000, 13_000))),
    ],
    [
      "it loads behind a TCP probe",
      "slow-start-tcp-probe $",
      { app: { ...sleeps(5), ...tcpProbed } },
      stopped({ atMs: 5000 }, failing(4000, 12_000, "silent"), 4000),
    ],
    [
      "its entry URL fails during a warm-up too",
      "ready-before-listening $",
      { app: sleeps(5) },
      stopped({ atMs: 5000 }, [...failing(0, 8000, "error"), ...atEntry(failing(0, 8000))], 0),
    ],
    [
      "the old pod and the new could both be at fault",
      "no-prestop? $, ready-before-listening? $",
      { app: {} },
      stopped({}, refused, 0),
    ],
    [
      "one timeout is among the refusals of a pod that drains",
      "no-prestop? $, ready-before-listening? $",
      { app: elsewhere },
      stopped({ atMs: 4000 }, [...failing(0, 250, "silent"), ...failing(250, 1250)], -200),
    ],
    [
      "one stray failure follows a new pod",
      "no-prestop $",
      { app: {} },
      stopped({}, [...failing(0, 2000), ...failing(20_000, 20_250)]),
    ],
    [
      "the old pod and the new both lose requests",
      "no-prestop $, ready-before-listening $",
      { app: {} },
      stopped({}, [...failing(0, 2000), ...failing(20_000, 23_000)]),
    ],
  ];
  for (const [when, expected, setup, seen] of rows) {
    it(`are ${expected || "not found"} if ${when}`, () => {
      const causes = find("evicted", setup, seen);
      assert.equal(summary(causes), expected);
      assert.doesNotMatch(JSON.stringify(causes.map((cause) => causeWords(cause))), /undefined|NaN|false/);
    });
  }

  it("don't include a log shipper if the server has no hook, and turns requests away itself", () => {
    const causes = find("evicted", {}, { ...afterHelper(failing(0, 1000, "error")), readyMs: [9000] });
    assert.deepEqual(
      causes.map((cause) => "container" in cause && cause.container),
      ["app"],
    );
  });

  it("share one command that fixes both, and keeps the probe", () => {
    const [first, second] = find("rollout", { app: elsewhere }, stopped({}, refused, 0));
    assert.deepEqual(first!.fix.commands, second!.fix.commands);
    assert.match(first!.fix.commands[0]!, /"preStop".*"startupProbe":\{"httpGet"/);
    assert.doesNotMatch(first!.fix.commands[0]!, /readinessProbe/);
  });

  it("show the lines of a sleep that isn't enough alone, and say so", () => {
    const [cause] = find("rollout", {}, stopped({}, [...refused, cut(0)]));
    assert.match(cause!.fix.manifest![0]!.yaml, /preStop:\n +sleep:\n +seconds: 5/);
    assert.match(causeWords(cause!).fix, /alone may not end the losses/);
  });

  it("replace the sleep of nginx with one that is as long, and ends in SIGQUIT", () => {
    const [cause] = find("rollout", { app: sleeps(9), ...running("nginx") }, stopped({ atMs: 9000 }, [cut(9000)]));
    assert.match(cause!.fix.commands[0]!, /"preStop":\{"sleep":null,"exec":.*"sleep 9; kill -QUIT 1; /);
  });

  it("don't include the old pod if all callers time out on a new one while it exits", () => {
    const timeouts = failing(0, 5000, "silent");
    const others = [
      ...atEntry(timeouts),
      ...atEntry(timeouts),
      ...timeouts.map((one) => ({ ...one, via: "kept" as const })),
    ];
    const seen = stopped({ atMs: 3000 }, [...timeouts, ...others], 0);
    assert.equal(summary(find("rollout", { app: { ...sleeps(3), ...tcpProbed } }, seen)), "slow-start-tcp-probe $");
  });

  it("put a health check before the cell's own path in a new probe", () => {
    const at = (path: string) => ({ httpGet: { path, port: 8080 } });
    const container = { name: "app", ...sleeps(5), ...tcpProbed };
    const server = { container, port: 8080, path: "/cart", request: at("/cart"), health: at("/healthz") };
    const [cause] = find(
      "evicted",
      { app: container, server },
      stopped({ atMs: 5000 }, failing(9000, 15_000, "silent"), 9000),
    );
    assert.match(cause!.fix.commands[0]!, /"readinessProbe":\{"tcpSocket":null,"httpGet":\{"path":"\/healthz"/);
  });

  it("include no kill in a failure that gives no grace period", () => {
    assert.equal(summary(find("pod-killed", {}, stopped(killed))), "");
  });
});

describe("the list of a container's processes", () => {
  it("tells a shell with a handler for SIGTERM from one without @linux", () => {
    const takesSigterm = (start: string) => {
      const output = execFileSync("sh", ["-c", `${start}; echo $$; ${listProcesses}`], { encoding: "utf8" });
      const { all, hasSleep } = parseProcesses(output);
      const { takesSigterm: takes, ...own } = all.find(({ pid }) => pid === Number.parseInt(output))!;
      assert.deepEqual([own.name, own.parent, hasSleep], ["sh", process.pid, true]);
      return takes;
    };
    assert.deepEqual([takesSigterm("trap : TERM"), takesSigterm(":")], [true, false]);
  });

  it("calls Node by its name, whatever it calls its first thread @linux", () => {
    const { all } = parseProcesses(execFileSync("sh", ["-c", listProcesses], { encoding: "utf8" }));
    assert.equal(all.find(({ pid }) => pid === process.pid)!.name, "node");
  });
});
