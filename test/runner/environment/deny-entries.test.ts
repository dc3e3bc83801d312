import assert from "node:assert/strict";
import { type Target, createMask } from "../../../runner/core/index.ts";
import { denyProblems, parseEnvironment, type Environment } from "../../../runner/environment/index.ts";
import { refusalsFor } from "../../../runner/planning/guard.ts";
import { faultOn, machinesOf, guardInput } from "../planning/sample-plan.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { targetPolicyRefusals } from "../../../runner/planning/target-policy.ts";

const read = (deny: string, isStrict = false): Promise<Environment> =>
  parseEnvironment(`name: staging\nkubernetes: { kubeconfig: k, context: c }\ndeny:\n  ${deny}\n`, "staging.yaml", {
    variables: {},
    mask: createMask(),
    isStrict,
  });

describe("an entry in deny", () => {
  const mistakes: [what: string, deny: string, says: RegExp][] = [
    ["a no-break space after its comma", "names: [bastion,\u00a0db-1]", /deny\.names\[1\] .* U\+00A0/],
    ["a full-width comma", "names: [bastion\uff0cdb-1]", /U\+FF0C/],
    ["no comma", "names: [bastion db-1]", /a space/],
    ["a comma inside one item", "names:\n    - bastion, db-1", /","/],
    ["an en dash", "names: [db\u20131]", /U\+2013/],
    ["full-width letters", "names: [\uff44b-1]", /U\+FF44/],
    ["a regular expression", "names: ['^db-[0-9]$']", /"\^"/],
    ["kubectl's short name of a kind", "names: [deploy/web]", /write deployment\/web$/],
    ["a kind in capitals", "names: [StatefulSet/db]", /write statefulset\/db$/],
    ["a kind with its API group", "names: [deployment.apps/web]", /write deployment\/web$/],
    ["the kind of a node", "names: [node/worker-1]", /write worker-1$/],
    ["a namespace in capitals", "namespaces: [Payments]", /"P"/],
    ["two namespaces without a comma", "namespaces: [payments kube-system]", /a space/],
    ["a label in a typographic quote", "labels: { tier: [“db] }", /U\+201C/],
    ["a pattern as a label's key", "labels: { 'team/*': payments }", /a key can't have "\*"/],
    ["two values of a tag in one string", "tags:\n    env: prod, staging", /","/],
    ["a space at the end of a tag", "tags: { env: 'prod ' }", /a space/],
  ];
  for (const [what, deny, says] of mistakes) {
    it(`is refused with ${what}`, async () => {
      const problems = denyProblems(await read(deny));
      assert.equal(problems.length, 1);
      assert.match(problems[0]!.message, says);
    });
  }

  it("may be any name, pattern or tag that a platform can have", async () => {
    const environment = await read(`names:
    - bastion
    - 'peer-*.example.com'
    - deployment/web
    - cluster/orders
    - arn:aws:rds:eu-west-1:123456789012:db:orders
    - zürich_1
  namespaces: [kube-system, 'pay*']
  labels: { app.kubernetes.io/name: ['*', Web_1.2] }
  tags: { 'Cost Center': Retail Banking, 'aws:autoscaling:groupName': 'vault-*' }`);
    assert.deepEqual(denyProblems(environment), []);
  });

  it("protects an etcd member by its own name, whatever is hit to take it down", () => {
    const platform = samplePlatform({ member: (n) => ({ name: `m${n}` }) });
    const machine = machinesOf(platform, 1)[0]!;
    const refusals = (target: Target, name: string): string[] =>
      targetPolicyRefusals(faultOn([target]), sampleEnvironment({ deny: { names: [name] } }), platform);
    for (const kind of ["instance", "process", "member"] as const) {
      assert.match(refusals({ ...machine, kind }, "m1").join(), /deny\.names: m1/);
      assert.deepEqual(refusals({ ...machine, kind }, "m2"), []);
    }
  });

  it("makes the guard refuse every drill, and validate name its line", async () => {
    const input = guardInput(samplePlatform(), []);
    const environment = { ...input.environment, deny: { names: ["bastion db-1"] } };
    assert.deepEqual(refusalsFor(input), []);
    assert.match(refusalsFor({ ...input, environment }).join(), /^deny\.names\[0\] has "bastion db-1"/);
    await assert.rejects(read("names: [bastion db-1]", true), /staging\.yaml:4:11/);
  });
});
