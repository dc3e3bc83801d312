import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parse } from "yaml";
import { etcds } from "../e2e/etcds.ts";
import { eventually } from "../eventually.ts";
import { put, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { addresses, etcdctlVariables, etcdEndpoints, etcdPki, members, newUser, startHosts } from "./platform/index.ts";

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const { commands, allowLoss } = parse(/```yaml\n(commands:.*?)```/s.exec(read("docs/how-to/etcd-chores.md"))![1]!) as {
  commands: object;
  allowLoss: string[];
};
const etcdctl = `etcdctl --endpoints ${etcdEndpoints.join()}`;

/** Fresh hosts, and a user who has followed the manual. */
async function setUp({
  settings = {},
  edit = (script: string) => script,
  environment = {},
  program = "etcd",
  password = "",
} = {}) {
  const hosts = await startHosts({ program });
  const login = password === "" ? {} : { username: "root", password };
  // Tokens name the raft index, which a restored cluster must be far from reaching.
  const writes = `curl -fsS --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY -d '{"key":"YQ=="}' '${etcdEndpoints[0]}/v3/kv/put?[1-500]'`;
  if (password) await hosts.sh("laptop", `${writes}; ${etcdctl} user add root:${password}; ${etcdctl} auth enable`);
  const etcd = { ...(hosts.environment["etcd"] as object), ...login };
  const user = newUser(
    hosts,
    { commands, allowLoss, etcd, ...environment },
    password ? { ETCDCTL_USER: `root:${password}` } : {},
  );
  const own = {
    MEMBERS: members.map((name) => `${name}=${addresses[name]}`).join(" "),
    SPARE: addresses.m1,
    SSH: `ssh -F ${hosts.sshConfig}`,
    CONFIG: "/var/config/etcd.env",
    DATA: "/var/lib/etcd",
    PKI: etcdPki,
    ...etcdctlVariables(),
    ...settings,
  };
  const script = Object.entries(own).reduce(
    (text, [key, value]) => text.replace(new RegExp(`^${key}=.*`, "m"), `${key}="${value}"`),
    read("docs/how-to/etcd-chores.sh"),
  );
  put(user.home, "environments/etcd-chores.sh", edit(script), 0o755);
  await user.expectExit(0, "trust", "--yes");
  const ctl = (words: string) => hosts.until("laptop", `${etcdctl} ${password && `--user root:${password}`} ${words}`);
  /** The catalogue's drill, with shorter waits. */
  const drill = (name: string, fault = {}): string => {
    const keys = parse(read(`scenarios/catalogue/${name}.yaml`)) as { faults: object[] };
    const waits = { baseline: { for: "1s" }, recovery: { timeout: "10m", stableFor: "1s" } };
    return user.drill({ ...keys, ...waits, faults: [{ ...keys.faults[0], ...fault }] });
  };
  return {
    hosts,
    user,
    ctl,
    drill,
    ids: async () => (await ctl("member list")).split("\n").map((line) => line.split(",")[0]!.replace(/^0+/, "")),
    ownKeys: () => ctl("get --prefix firedrill/ --keys-only"),
    async run(code: number, file: string, ...set: string[]): Promise<string> {
      await user.expectExit(code, "run", file, "--yes", ...set.flatMap((one) => ["--set", one]));
      return verdictText(user.runs.report().verdict);
    },
  };
}

describe("etcd's chores, with the manual's script", function () {
  this.timeout(240_000);

  it("replaces a member, and then restores the cluster under a new id and names exactly the lost writes", async () => {
    const witness = `etcdctl --endpoints ${etcdEndpoints[0]} get --prefix firedrill/ --keys-only > /run/before-stop`;
    const { hosts, user, ctl, drill, ids, ownKeys, run } = await setUp({
      settings: { TOKEN: "another" },
      edit: (script) =>
        script
          .replace(/^.*systemctl stop etcd; done/m, (line) => `${witness}\n${line}`)
          .concat(
            `[ $1 != restore ] || { retry ctl endpoint health; ctl get --prefix firedrill/ --keys-only > /run/restored; }\n`,
          ),
    });
    const before = await ids();
    assert.match(
      await run(0, drill("etcd-member-replace")),
      /Fault: etcd member \S+ \((1 of 3|the leader)\) was replaced .*; it took \d/,
    );
    const after = await ids();
    assert.equal(after.length, 3);
    assert.deepEqual(
      before.filter((id) => !after.includes(id)),
      user.runs.report().faults[0]!.targets.map(({ id }) => id),
    );

    const told = await run(0, drill("etcd-restore"), "snapshot-age=1s");
    const clusterId = BigInt(/"ClusterID" : (\d+)/.exec(await ctl("endpoint status -w fields"))![1]!).toString(16);
    assert.match(told, /etcd was restored from a snapshot .*; it took \d[^]* acknowledged etcd writes were lost/);
    assert.ok(told.includes(`set etcd.clusterId to ${clusterId}`), told);
    const idsIn = async (file: string): Promise<string[]> =>
      (await hosts.sh("laptop", `cat /run/${file}`)).match(/(?<=\/writes\/).+/g)!;
    const [written, restored] = [await idsIn("before-stop"), await idsIn("restored")];
    const lost = user.runs.report().writes![0]!.lost.ids;
    assert.deepEqual(
      lost.filter((id) => written.includes(id)).sort(),
      written.filter((id) => !restored.includes(id)),
    );
    assert.deepEqual(
      lost.filter((id) => restored.includes(id)),
      [],
    );
    assert.equal(await ownKeys(), "");
  });

  it("defragments every member, the leader last", async () => {
    const { hosts, user, ctl, run, drill } = await setUp();
    await hosts.sh("laptop", `for n in 1 2 3 4 5; do head -c 700000 /dev/urandom | base64 | ${etcdctl} put big; done`);
    await ctl("del big");
    await ctl(`compact --physical ${/"Revision" : (\d+)/.exec(await ctl("put small 1 -w fields"))![1]}`);
    const sizes = async () => (await ctl("endpoint status -w fields")).match(/(?<="DBSize" : )\d+/g)!.map(Number);
    assert.ok(Math.min(...(await sizes())) > 3e6);
    const leader = members[(await ctl("endpoint status")).split("\n").findIndex((line) => line.includes("true"))];
    assert.match(
      await run(0, drill("etcd-defrag")),
      /Fault: .*etcd members .*were defragmented one at a time, .*; each took at most \d/,
    );
    assert.ok(Math.max(...(await sizes())) < 1e6);
    assert.equal(user.runs.report().faults.at(-1)!.id, `defrag/${leader}`);
  });

  it("adds a member and removes it again, also after SIGKILL", async () => {
    const { user, ctl, ids, run, drill } = await setUp();
    const before = await ids();
    const hasJoined = () => ctl("member list | grep 'started, spare, .*false'");
    await Promise.all([hasJoined(), run(0, drill("etcd-member-add"), "remove-after=6s")]);
    assert.equal(user.runs.report().faults[0]!.sum, "3 of 4 voters would be left, and quorum needs 3");
    assert.deepEqual(await ids(), before);
    const running = user.start("run", drill("etcd-member-add"), "--yes");
    await hasJoined();
    running.kill("SIGKILL");
    await ctl("member list | wc -l | grep -x 3");
    assert.deepEqual(await ids(), before);
  });

  it("is broken by a restore that loses more than the RPO, with the same id and a bumped revision", async () => {
    const programs = fileURLToPath(new URL("../programs/trixie/usr/bin", import.meta.url));
    const { ctl, ownKeys, run, drill } = await setUp({
      program: `${programs}/etcd`,
      settings: { RESTORE_FLAGS: "--bump-revision 1000000000 --mark-compacted" },
      edit: (script) => script.replace("umask 077", `umask 077; PATH=${programs}:\\$PATH`),
    });
    const told = await run(1, drill("etcd-restore"), "rpo=2s");
    assert.match(told, /restored from a snapshot .*; it took \d[^]*Impact: .* lost/);
    assert.doesNotMatch(told, /clusterId|also broken/);
    assert.match(await ctl("endpoint status -w fields"), /"Revision" : 1\d{9}/);
    assert.equal(await ownKeys(), "");
  });

  const [{ program: newest }, password] = [etcds.at(-1)!, "made-up-word"];
  for (const [program, id, TOKEN] of [
    ["etcd", "a new", "another"],
    [newest, "the same", "etcd-cluster"],
  ] as const)
    it(`restores a cluster that requires a password, under ${id} id`, async () => {
      const { drill, run, ownKeys } = await setUp({ program, password, settings: { TOKEN } });
      assert.match(
        await run(0, drill("etcd-restore"), "snapshot-age=1s"),
        /Fault: etcd was restored from a snapshot .*; it took \d/,
      );
      assert.equal(await ownKeys(), "");
    });

  it("logs in with the password, whoever the client certificate names", async () => {
    const { hosts, ctl } = await setUp({ program: newest, password });
    const { clusterId } = hosts.environment["etcd"] as { clusterId: string };
    const init = async (code: number, login = {}) => {
      const user = newUser(hosts, {}, { ...etcdctlVariables(), ...login });
      rmSync(`${user.home}/environments/default.yaml`);
      const { stderr } = await user.expectExit(code, "init", "--etcd", etcdEndpoints[0]!, "--ssh", "root@");
      return code === 0 ? textAt(user.home, "environments/default.yaml") : stderr;
    };
    const root = { ETCDCTL_USER: `root:${password}` };
    assert.match(await init(2), /only to users with the root role/);
    assert.ok((await init(0, root)).includes(clusterId));
    await ctl("user add kube-etcd-healthcheck-client --no-password");
    assert.ok((await init(0, root)).includes(clusterId));
  });

  it("stops no member if the script's settings are wrong, or another member is down", async () => {
    const { hosts, user, ids } = await setUp();
    const state = async () => [await ids(), await hosts.sh("m1", "systemctl show -p MainPID etcd")];
    const before = await state();
    const replace = (edit: string) =>
      hosts.sh(
        "laptop",
        `sed '${edit}' ${user.home}/environments/etcd-chores.sh > /run/chores; sh /run/chores replace m1`,
      );
    await assert.rejects(
      replace("s/^CLIENT_SCHEME=.*/CLIENT_SCHEME=http/; s/^\\(ETCDCTL_[A-Z]*=\\).*/\\1/"),
      /m2 is not healthy/,
    );
    await assert.rejects(replace("s/^PEER_SCHEME=.*/PEER_SCHEME=http/"), /m2 does not have the peer URL/);
    await hosts.sh("m3", "systemctl stop etcd");
    await assert.rejects(replace(""), /is not healthy/);
    assert.deepEqual(await state(), before);
  });

  it("is inconclusive when the commands do nothing", async () => {
    const { drill, run, ownKeys } = await setUp({ edit: () => "#!/bin/sh\n" });
    const short = { settleTimeout: "1s" };
    assert.match(await run(4, drill("etcd-member-replace", short)), /is still a member/);
    assert.match(await run(4, drill("etcd-member-add", short), "remove-after=1s"), /no new member/);
    assert.match(await run(4, drill("etcd-restore", short), "snapshot-age=1s"), /was not restored/);
    assert.equal(await ownKeys(), "");
  });

  it("says what state a replacement was interrupted in, until somebody has finished it", async () => {
    const { hosts, user, ctl, drill } = await setUp({
      edit: (script) => script.replace('retry add "$2" "$peer"', (line) => `${line}; [ -e /run/go ] || sleep 600`),
    });
    const running = user.start("run", drill("etcd-member-replace", { settleTimeout: "2s" }), "--yes");
    await ctl("member list | grep unstarted");
    running.kill("SIGINT");
    assert.equal((await running.ended).code, 6);
    const { verdict, faults } = user.runs.report();
    assert.match(
      verdictText(verdict),
      /etcd has 2 voters, and quorum needs 2: .* was added as a learner, but has not started/,
    );
    await hosts.sh(
      "laptop",
      `touch /run/go; ${user.home}/environments/etcd-chores.sh replace ${faults[0]!.targets[0]!.name}`,
    );
    // The run's watchdog holds the lock until it has seen the same.
    await eventually("recover succeeds", async () => (await user.start("recover").ended).code === 0, 90_000);
  });

  it("writes nothing to a foreign cluster that comes up in place of the restored one", async () => {
    const { hosts, ctl, drill, run } = await setUp({
      settings: { TOKEN: "another" },
      edit: (script) => script.replace("< snapshot.db", "< /run/other.db"),
    });
    await ctl("put theirs 1");
    await hosts.sh("laptop", `etcdctl --endpoints ${etcdEndpoints[0]} snapshot save /run/other.db`);
    assert.match(
      await run(6, drill("etcd-restore", { settleTimeout: "5s" }), "snapshot-age=1s"),
      /those of etcd cluster/,
    );
    assert.match(await ctl("get theirs -w fields"), /"Revision" : 2\n/);
  });

  it("deletes its keys from a cluster with a new id after SIGKILL", async () => {
    const { hosts, user, ctl, drill } = await setUp({
      settings: { TOKEN: "another" },
      edit: (script) => `${script}[ $1 != restore ] || { touch /run/restored; sleep 600; }\n`,
    });
    const running = user.start("run", drill("etcd-restore"), "--yes", "--set", "snapshot-age=1s");
    await hosts.until("laptop", "test -e /run/restored");
    running.kill("SIGKILL");
    await ctl(`get --prefix firedrill/ -w fields | grep -x '"Count" : 0'`);
  });

  it("refuses a restore where quorum may never be lost, and every chore without the opt-in", async () => {
    const { user } = await setUp({
      environment: { limits: { quorumLoss: "never" }, optIn: { tags: { chores: "yes" } } },
    });
    assert.match((await user.expectExit(3, "plan", "etcd-restore")).stderr, /quorumLoss: never/);
    for (const name of ["etcd-defrag", "etcd-member-replace", "etcd-member-add", "etcd-restore"])
      assert.match((await user.expectExit(3, "plan", name)).stderr, /without the opt-in/);
  });
});
