// The drills for a primary's pod on CloudNativePG, beside psql. The tests share one database, which the last one shuts down.
import assert from "node:assert/strict";
import { findDrill } from "../../scenarios/find.ts";
import { expectEnded } from "../e2e/firedrill.ts";
import { enforcePolicies, enforcerProgram } from "../kubelets/cluster/enforcer.ts";
import { kubectl, onNode, run, until, type User } from "../kubelets/cluster/index.ts";
import { noteUntested } from "../notes.ts";
import { afterTest, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { createDatabase, nameOf, type Database } from "./platform/database.ts";
import { scaleOperator, useOperator } from "./platform/operator.ts";
import { startWitness } from "./platform/witness.ts";

describe("on CloudNativePG", () => {
  useOperator();
  let db: Database;
  let user: User;
  before("create the database", async () => {
    db = await createDatabase();
    user = await db.newUser();
  });
  beforeEach("wait for the database", () => db.healthy());

  async function witnessed(exitCode: number, ...args: string[]) {
    const before = nameOf(await db.primary());
    const witness = await startWitness(db);
    const ended = await user.firedrill(...args);
    const seen = await witness.stop();
    const after = (await db.namespace.pods("cnpg.io/instanceRole=primary")).map(nameOf).join();
    if (process.env.FIREDRILL_TEST_SHOW)
      console.log(`${ended.stdout}${ended.stderr}witness: ${JSON.stringify(seen)}, primary ${before} to ${after}`);
    expectEnded(exitCode, args, ended);
    return { ...seen, before, after, stderr: ended.stderr, verdict: () => verdictText(user.report().verdict) };
  }
  const drill = (exitCode: number, name: string, ...more: string[]) =>
    witnessed(exitCode, "run", name, "--yes", ...more);
  const briefly = ["--set", "back-within=30s", "--recovery-timeout", "45s"];

  async function setSpec(change: object, undo: object): Promise<void> {
    afterTest(() => db.patch({ spec: undo }));
    await db.patch({ spec: change });
  }
  async function annotate(key: string, value: string): Promise<void> {
    afterTest(() => db.patch({ metadata: { annotations: { [key]: null } } }));
    await db.patch({ metadata: { annotations: { [key]: value } } });
  }
  async function retire(node: string): Promise<void> {
    afterTest(() => kubectl("taint", "node", node, "retired-"));
    await kubectl("taint", "node", node, "retired:NoSchedule");
  }
  const replicas = () => db.namespace.pods("cnpg.io/instanceRole=replica");

  // The operator promotes nobody until the instance manager, which is not frozen, has shut PostgreSQL down.
  it("primary-pod-frozen is broken, but loses nothing with synchronous replication", async () => {
    await setSpec({ postgresql: { synchronous: { method: "any", number: 1 } } }, { postgresql: { synchronous: null } });
    const show = ["--container=postgres", "--", "psql", "-XAtc", "show synchronous_standby_names"];
    const primary = nameOf(await db.primary());
    await until("synchronous replication", async () =>
      /ANY/.test(await db.namespace.kubectl("exec", primary, ...show)),
    );
    const seen = await drill(1, "primary-pod-frozen");
    const [outage] = user.report().slos;
    assert.deepEqual([outage!.verdict, outage!.untilUndo?.fault], ["broken", "freeze"]);
    // The outage goes on while only some writes fail, so it can be longer than psql's gap. psql waits up to 3 s.
    assert.ok(seen.longestGapMs > 60_000 && seen.longestGapMs < outage!.times![0]!.length.max + 5_000);
    assert.equal(await seen.countLost(), 0);
  });

  it("primary-pod-kill holds, and names the new primary", async () => {
    const seen = await drill(0, "primary-pod-kill");
    assert.match(
      seen.verdict(),
      new RegExp(`Fault: pod ${seen.before} [^]*Recovery: ${seen.after} became the primary`),
    );
    assert.ok(seen.longestGapMs < 60_000);
    assert.equal(await seen.countLost(), 0);
  });

  it("primary-pod-kill is broken while the operator is down", async () => {
    afterTest(() => scaleOperator(1));
    await scaleOperator(0);
    const seen = await drill(1, "primary-pod-kill", ...briefly);
    assert.ok(seen.longestGapMs > 30_000);
    assert.doesNotMatch(user.report().run.outcomeReason, /split brain/);
  });

  it("primary-pod-kill is broken by a long failoverDelay", async () => {
    await setSpec({ failoverDelay: 120 }, { failoverDelay: 0 });
    const seen = await drill(1, "primary-pod-kill", ...briefly);
    assert.ok(seen.longestGapMs > 30_000);
  });

  it("primary-pod-kill is refused while a replica is fenced, and with wider limits misses the former primary", async () => {
    const fenced = nameOf((await replicas())[0]!);
    await annotate("cnpg.io/fencedInstances", JSON.stringify([fenced]));
    await db.namespace.kubectl("wait", `pod/${fenced}`, "--for=condition=Ready=false", "--timeout=120s");
    assert.match((await drill(3, "primary-pod-kill")).stderr, /2 of 3 pods of cluster\/db .* would be down/);

    const settings = textAt(user.folder, "environments/default.yaml");
    const wider = user.write("wider.yaml", settings.replace("podsOfWorkload: 50%", "podsOfWorkload: 2"));
    const seen = await drill(4, "primary-pod-kill", "--env", wider, "--recovery-timeout", "60s");
    // The operator recreates no pod while another isn't ready.
    assert.ok(!(await db.instances()).map(nameOf).includes(seen.before));
    assert.notEqual(seen.after, fenced);
    assert.equal(await seen.countLost(), 0);
  });

  it("primary-pod-kill is broken by lost rows if replication has stalled", async () => {
    const { spec, status } = await db.primary();
    const addresses = (await replicas()).map((pod) => pod.status!.podIP).join();
    const rule = `ip saddr ${status!.podIP} tcp sport 5432 ip daddr { ${addresses} } drop`;
    const nft = (line: string) => run(onNode(spec!.nodeName!, "nft", line));
    await (await startWitness(db)).stop();
    await nft(`add table ip stall { chain stall { type filter hook forward priority 0; ${rule}; }; }`);
    afterTest(() => nft("delete table ip stall"));
    const seen = await drill(1, "primary-pod-kill", "--recovery-timeout", "100s");
    assert.match(seen.verdict(), /acknowledged writes were lost/);
    assert.ok((await seen.countLost()) > 0);
  });

  it("primary-pod-kill does not hold if the former primary can't return", async () => {
    await retire((await db.primary()).spec!.nodeName!);
    const seen = await drill(4, "primary-pod-kill", "--recovery-timeout", "70s");
    assert.notEqual(seen.after, seen.before);
    assert.ok((await db.instances()).some(({ status }) => status!.phase === "Pending"));
  });

  /** @param afterwards kubectl's arguments for one more step */
  async function switchOver(exitCode: number, afterwards = "get pods") {
    const successor = nameOf((await replicas())[0]!);
    const status = {
      targetPrimary: successor,
      targetPrimaryTimestamp: new Date().toISOString(),
      phase: "Switchover in progress",
    };
    const script = [
      `patch cluster db --subresource=status --type=merge --patch='${JSON.stringify({ status })}'`,
      `wait cluster/db --for=jsonpath={.status.currentPrimary}=${successor} --timeout=120s`,
      afterwards,
    ].map((args) => `kubectl --namespace=${db.namespace.name} ${args}`);
    const { text } = await findDrill("primary-pod-kill");
    const file = user.write("switchover.yaml", text.replace("recovery: { timeout: 5m", "recovery: { timeout: 70s"));
    const seen = await witnessed(exitCode, "during", "--drill", file, "--", "sh", "-ec", script.join("\n"));
    assert.equal(seen.after, successor);
    return seen;
  }

  it("a switchover holds under during", async () => assert.equal(await (await switchOver(0)).countLost(), 0));

  it("a switchover does not hold under during if the former primary can't return", async () => {
    const primary = await db.primary();
    await retire(primary.spec!.nodeName!);
    const seen = await switchOver(4, `delete pod ${nameOf(primary)}`);
    assert.match(seen.verdict(), /2 of 3 pods/);
  });

  it("primary-pod-cut-off does not hold where nothing enforces policies", async () => {
    const seen = await drill(4, "primary-pod-cut-off", ...briefly);
    assert.equal(seen.after, seen.before);
    assert.match(seen.verdict(), /enforce/);
  });

  const enforcer = enforcerProgram;
  if (enforcer === undefined)
    noteUntested("dependencies by NetworkPolicy", "FIREDRILL_NETWORK_POLICIES names no enforcer");
  else
    it("primary-pod-cut-off does not hold if the primary keeps its open connections, and so its role", async () => {
      await enforcePolicies(enforcer, db.namespace);
      const seen = await drill(4, "primary-pod-cut-off", ...briefly);
      assert.equal(seen.after, seen.before);
      assert.match(seen.verdict(), /Recovery: nobody else was seen to take over [^]*Next: .* cuts open connections/);
    });

  it("primary-pod-kill is refused for a single instance, and for a hibernated one", async () => {
    await db.patch({ spec: { instances: 1 } });
    await until("the replicas to end", async () => (await db.namespace.names("pods")).length === 1);
    const seen = await drill(3, "primary-pod-kill");
    assert.match(seen.stderr, /give it a second replica/);

    await annotate("cnpg.io/hibernation", "on");
    await until("the primary to end", async () => (await db.namespace.names("pods")).length === 0, 240_000);
    assert.match((await user.expectExit(2, "run", "primary-pod-kill", "--yes")).stderr, /matches no pod/);
  });
});
