import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { EtcdFailure } from "../../runner/platform/etcd/failure.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { lacksAtEtcd } from "../../runner/planning/doctor.ts";
import { tempFolder, put } from "../scratch.ts";
import { etcds, someEtcds } from "./etcds.ts";
import { expectEnded, firedrill, RunsFolder, startFiredrill } from "./firedrill.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { worldOf } from "../runner/platform/worlds.ts";
import { eventually } from "../eventually.ts";

const password = "correct horse battery staple";

function ask(etcdctl: string, { endpoints }: LocalEtcd, args: readonly string[]): string {
  const env = { ...process.env, ETCDCTL_API: "3" };
  return execFileSync(etcdctl, ["--endpoints", endpoints[0]!, ...args], { env, encoding: "utf8", stdio: "pipe" });
}

for (const { name, program, etcdctl: client } of etcds)
  describe(`${name} that requires a login`, () => {
    let etcd: LocalEtcd;
    let runs: RunsFolder;
    const etcdctl = (...args: string[]): string => ask(client, etcd, args);
    const plan = async (user: object) => {
      const env = put(
        runs.drills(),
        "environment.yaml",
        stringify({ name: "locked", etcd: { endpoints: etcd.endpoints, clusterId: "0", ...user } }),
      );
      return firedrill("plan", "etcd-member-loss", "--env", env);
    };

    before(async () => {
      etcd = await startLocalEtcd(1, { program });
      runs = new RunsFolder();
    });
    after(async () => {
      runs.remove();
      await etcd.close();
    });

    it("is not retried with refused credentials, and the user is told what to check", async () => {
      const early = await plan({ username: "root", password });
      assert.equal(early.code, 2, early.stderr);
      assert.match(
        early.stderr,
        /^etcd refuses our credentials at 127\.0\.0\.1:\d+ \(.*authentication is not enabled\); check etcd\.username and etcd\.password/,
      );

      etcdctl("user", "add", `root:${password}`);
      etcdctl("auth", "enable");
      const late = await plan({ username: "root", password: "Tr0ub4dor&3" });
      assert.equal(late.code, 2, late.stderr);
      assert.match(
        late.stderr,
        /^etcd refuses our credentials at .*authentication failed, invalid user ID or password/,
      );
    });

    it("lists its members with the right credentials", async () => {
      const { stderr } = await plan({ username: "root", password });
      assert.doesNotMatch(stderr, /credentials|answers/, "etcd was asked, and the platform has no machine to kill");
      assert.match(stderr, /etcd has m0 at 127\.0\.0\.1, but not on any known machine/);
    });

    it("is found by init with etcdctl's login, whose password stays out of the file", async () => {
      const folder = tempFolder();
      const args = ["init", "--etcd", etcd.endpoints[0]!];
      const env = { ...process.env, ETCDCTL_USER: `root:${password}` };
      expectEnded(0, args, await startFiredrill(args, { cwd: folder, env }).ended);
      const written = readFileSync(join(folder, "environments/default.yaml"), "utf8");
      assert.match(written, /username: root[^]*\$\{env:ETCDCTL_PASSWORD\}/);
      assert.ok(!written.includes(password));
    });

    it("gives its status to other users than root where it allows that, or else they are told what they lack", async () => {
      const root = ["--user", `root:${password}`];
      etcdctl(...root, "user", "add", "drills:drills-password");
      const state = spawnSync(
        client,
        ["--endpoints", etcd.endpoints[0]!, "--user", "drills:drills-password", "endpoint", "status"],
        { env: { ...process.env, ETCDCTL_API: "3" } },
      );
      const { stderr } = await plan({ username: "drills", password: "drills-password" });
      assert.match(
        stderr,
        state.status === 0
          ? /etcd has m0 at 127\.0\.0\.1, but not on any known machine/
          : /^etcd at 127\.0\.0\.1:\d+ gives its status only to users with the root role .*check etcd\.username/,
      );
    });

    it("is checked beforehand for the hashes that probes need, which only root gets", async () => {
      const asked = async (username: string, secret: string) => {
        const world = worldOf({ etcd: { endpoints: etcd.endpoints, clusterId: "0", username, password: secret } });
        const probe = { every: 1000, timeout: 1000 };
        const found = await lacksAtEtcd(
          [
            {
              faults: [],
              probes: { data: { ...probe, kind: "etcd-hash" }, lies: { ...probe, kind: "etcd-consistency" } },
            },
          ],
          world,
          await loadKinds(),
        );
        await world.close();
        return found;
      };
      assert.deepEqual(await asked("root", password), { shortcomings: [], warnings: [] });
      assert.match(
        (await asked("drills", "drills-password")).shortcomings[0]!,
        /denies access to the keys under firedrill\/; grant it to drills$/,
      );
      const root = ["--user", `root:${password}`];
      etcdctl(...root, "role", "add", "drills");
      etcdctl(...root, "role", "grant-permission", "--prefix", "drills", "readwrite", "firedrill/");
      etcdctl(...root, "user", "grant-role", "drills", "drills");
      const { shortcomings, warnings } = await asked("drills", "drills-password");
      assert.match(
        shortcomings.join("\n"),
        /^probe data: etcd gives the hash of its data \(HashKV\) only to users with the root role: .*, or leave the probe out$/,
      );
      assert.match(
        warnings.join("\n"),
        /^probe lies: cannot check that the members hold the same data, because etcd.*never held$/,
      );

      const files = runs.drills();
      put(
        files,
        "hashes.yaml",
        "name: hashes\ntitle: t\nwhy: w\nprobes: { data: { kind: etcd-hash } }\nbaseline: { for: 3s }\nfaults: []\nobserve: 1m\nrecovery: { timeout: 1m, stableFor: 3s }\nslos: [{ name: same, probe: data, always: true }]\n",
      );
      put(
        files,
        "drills.yaml",
        stringify({
          name: "locked",
          etcd: { endpoints: etcd.endpoints, clusterId: "0", username: "drills", password: "drills-password" },
        }),
      );
      const { code, stdout } = await firedrill(
        "doctor",
        join(files, "hashes.yaml"),
        "--env",
        join(files, "drills.yaml"),
      );
      assert.equal(code, 3);
      assert.match(stdout, /^missing   probe data: etcd gives the hash/m);
    });

    it("is checked beforehand for the right to raise alarms, which newer versions reserve for root", async () => {
      for (const [username, secret] of [
        ["root", password],
        ["drills", "drills-password"],
      ] as const) {
        const world = worldOf({ etcd: { endpoints: etcd.endpoints, clusterId: "0", username, password: secret } });
        const { shortcomings } = await lacksAtEtcd(
          [{ faults: [{ id: "space", kind: "etcd-space" }], probes: {} }],
          world,
          await loadKinds(),
        );
        const [member] = (await world.etcd()).members;
        const [raised] = await Promise.allSettled([member!.setNoSpace("beef", true, 10_000)]);
        if (raised.status === "fulfilled") await member!.setNoSpace("beef", false, 10_000);
        await world.close();
        if (username === "root") assert.equal(raised.status, "fulfilled");
        assert.match(
          shortcomings.join(),
          raised.status === "fulfilled"
            ? /^$/
            : /^fault space: etcd gives the right to raise and clear alarms only to users with the root role: set etcd\.username/,
        );
      }
    });
  });

for (const { name, program, etcdctl: client } of someEtcds)
  describe(`a cluster of ${name} that requires a login`, () => {
    let etcd: LocalEtcd;
    before(async () => {
      etcd = await startLocalEtcd(3, { program });
      ask(client, etcd, ["user", "add", `root:${password}`]);
      ask(client, etcd, ["auth", "enable"]);
    });
    after(() => etcd.close());

    it("gives its status even without quorum, when no token can be had, and in full afterwards", async () => {
      const fleet = await worldOf({
        etcd: { endpoints: etcd.endpoints, clusterId: "0", username: "root", password },
      }).etcd();
      const leaderOfEach = async () =>
        (await fleet.statuses(1_000, 1_000)).map((answer) =>
          answer instanceof EtcdFailure ? "silent" : (answer.leader ?? "none"),
        );
      const until = (what: string, holds: (leaders: (string | undefined)[]) => boolean) =>
        eventually(what, async () => holds(await leaderOfEach()), {
          withinMs: 60_000,
          show: async () => String(await leaderOfEach()),
        });
      try {
        await until("all answer", (leaders) => leaders.every((leader) => !["silent", "none"].includes(leader!)));
        await Promise.all([etcd.kill(0), etcd.kill(1)]);
        await until("the last one has no leader", ([, , last]) => last === "none");
        [0, 1].forEach((member) => etcd.start(member));
        await until("all answer again", (leaders) => leaders.every((leader) => !["silent", "none"].includes(leader!)));
      } finally {
        await fleet.close();
      }
    });
  });

describe("the newest etcd, which gives no status without a token", () => {
  const { program, etcdctl: client } = etcds.at(-1)!;
  let etcd: LocalEtcd;
  before(async () => {
    // About two seconds of CPU time for each password.
    etcd = await startLocalEtcd(1, { program, flags: ["--bcrypt-cost", "15"] });
    ask(client, etcd, ["--command-timeout", "2m", "user", "add", `root:${password}`]);
    ask(client, etcd, ["auth", "enable"]);
  });
  after(() => etcd.close());

  it("is not silent while it checks the password, but is when it is paused", async () => {
    const fleet = await worldOf({
      etcd: { endpoints: etcd.endpoints, clusterId: "0", username: "root", password },
    }).etcd();
    const heard = async (timeoutMs: number): Promise<string[]> =>
      (await fleet.statuses(timeoutMs, 1_000)).map((one) => (one instanceof EtcdFailure ? one.message : "status"));
    try {
      await fleet.warm(60_000);
      assert.deepEqual(await heard(120_000), ["status"]);
      await etcd.pause(0);
      // Only its silence can end this wait before the test's own timeout.
      assert.deepEqual(await heard(3_600_000), ["no answer"]);
    } finally {
      etcd.resume(0);
      await fleet.close();
    }
  });
});

for (const { name, program, etcdctl: client } of etcds)
  describe(`${name} whose tokens are signed`, () => {
    let etcd: LocalEtcd;
    let folder: string;
    const etcdctl = (...args: string[]): string => ask(client, etcd, args);

    before(async () => {
      folder = tempFolder();
      const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
      put(folder, "public.pem", publicKey.export({ type: "spki", format: "pem" }));
      put(folder, "private.pem", privateKey.export({ type: "pkcs1", format: "pem" }));
      etcd = await startLocalEtcd(1, {
        program,
        flags: [
          "--auth-token",
          `jwt,pub-key=${join(folder, "public.pem")},priv-key=${join(folder, "private.pem")},sign-method=RS256,ttl=10m`,
        ],
      });
      etcdctl("user", "add", `root:${password}`);
      etcdctl("auth", "enable");
    });
    after(() => etcd.close());

    it("accepts every write while user changes invalidate the token", async () => {
      const fleet = await worldOf({
        etcd: { endpoints: etcd.endpoints, clusterId: "0", username: "root", password },
      }).etcd();
      try {
        const [member] = fleet.members;
        await member!.put("k", "1", 20_000);
        for (const user of ["one", "two"]) {
          etcdctl("--user", `root:${password}`, "user", "add", `${user}:${user}-password`);
          await member!.put("k", user, 20_000);
          etcdctl("--user", `root:${password}`, "user", "delete", user);
          assert.notEqual((await member!.status(20_000)).leader, undefined);
          assert.deepEqual(await member!.keys("k", 20_000), ["k"]);
        }
      } finally {
        await fleet.close();
      }
    });
  });
