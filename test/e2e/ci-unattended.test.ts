import assert from "node:assert/strict";
import { emitted } from "./ci-emitted.ts";
import { ciRunner, until } from "./ci-runner.ts";
import { configured, ofImage, read, templates, yaml } from "./ci-templates.ts";
import { expectEnded } from "./firedrill.ts";
import { tempFolder } from "../scratch.ts";

const secrets = { METRICS_TOKEN: "c2VjcmV0LW9mLXRoZS10ZXN0" };
const production = `protected: true
requireApproval: { drillDays: 30, signers: keys/approvers, signatures: 2 }
prometheus: { url: "https://127.0.0.1:1", token: "\${env:METRICS_TOKEN}" }`;
const approve = `mkdir keys
for who in ann bob; do
  ssh-keygen -q -t ed25519 -N '' -f ../$who
  echo "$who namespaces=\\"firedrill-approval\\" $(cat ../$who.pub)" >> keys/approvers
  firedrill approve drill.yaml --env env.yaml --allow-protected staging --key ../$who --yes
done`;

describe("jobs that nobody attends", function () {
  this.timeout("4m");

  for (const name of [...Object.keys(templates), "--emit github", "--emit systemd", "--emit kubernetes"])
    it(`${name} runs a drill in a protected environment, with a committed approval and a secret`, async () => {
      const runner = await ciRunner({ environment: `${production}\nlock: { file: ${tempFolder()}/lock }` });
      expectEnded(0, [approve], await runner.step(approve, secrets).ended);
      runner.commit();
      const inputs = { ALLOW_PROTECTED: "staging", LOCK_TIMEOUT: "1m" };
      const template = templates[name];
      const { script, variables } = template
        ? configured(template(), inputs)
        : await emitted(runner, name.split(" ")[1]!, "--allow-protected staging", secrets);
      await until(runner.step(script, { ...variables, ...(template && secrets) }), "the fault", runner.isPaused);
    });

  it("asks for a missing approval with the repository's paths, not the runner's", async () => {
    const runner = await ciRunner({
      environment: "requireApproval: { signatures: 0, drillDays: 30, folder: approvals }",
    });
    const { script, variables } = configured(templates["the GitHub Action"]!());
    const { stderr } = expectEnded(3, [], await runner.step(script, variables).ended);
    assert.match(stderr, /firedrill approve drill\.yaml --env env\.yaml; .*here: approvals\/cache-paused-/);
  });

  it("--emit says what would keep the drills from running", async () => {
    const runner = await ciRunner({ environment: production.replace(/, signers.*2/, "") });
    const emit = "firedrill gameday schedule day.yaml --env env.yaml --emit systemd";
    const { stdout, stderr } = expectEnded(0, [], await runner.step(emit, secrets).ended);
    assert.match(stderr, /emit again with --allow-protected staging\n.*cache-paused has no approval/);
    assert.match(stdout, /needs METRICS_TOKEN: set each in \/etc\/firedrill\/often\/secrets\.env/);
    expectEnded(2, [], await runner.step(`${emit} --allow-protected stagin`, secrets).ended);
  });

  it("the timer jobs of Jenkins, Kubernetes and systemd leave a run that is under way alone", async () => {
    const runner = await ciRunner();
    const pod = yaml("sweep-cron-job.yaml")["spec"]!["jobTemplate"]!["spec"]!["template"]!["spec"]!;
    const sweeps = [
      /'''(.*)'''/s.exec(read("Jenkinsfile.sweep"))![1]!,
      ofImage(pod["containers"]![0]!, /\{\{(\w+)\}\}/g, {}).script,
      (await emitted(runner, "systemd")).sweep!,
    ].map((script) => script.replace(/environments\/default|(?<==)environment/, "env"));
    const variables = { FIREDRILL: "firedrill", ENVIRONMENT: "env.yaml" };
    await until(runner.step("firedrill run drill.yaml --env env.yaml --yes"), "the fault", runner.isPaused);
    for (const sweep of sweeps) expectEnded(0, [sweep], await runner.step(sweep, variables).ended);
    assert.deepEqual([runner.isPaused(), runner.has("undoing")], [true, false]);
  });
});
