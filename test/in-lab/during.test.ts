import assert from "node:assert/strict";
import { members } from "../../lab/index.ts";
import { startFiredrill, type Ended, type RunsFolder } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { besideWitness, expectAgreement } from "../witness/beside-witness.ts";
import { etcdWrites } from "../witness/customers.ts";
import { put, textAt } from "../scratch.ts";

/** All members, as firedrill may ask any: each learns of the new leader at a different moment. */
const writes = etcdWrites(members.map(({ clientUrl }) => clientUrl));

/**
 * A script that powers off the leader's machine this many times, and waits for nine healthy members after each.
 *
 * @param says printed before the machine's name
 * @param then its last command
 */
const rolling = (times: number, says: string, then = ""): string => `
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

const headers = { authorization: 'AWS4-HMAC-SHA256 Credential=lab/20260101/eu-west-1/ec2/aws4_request' };
async function ec2(Action, given) {
  const answer = await fetch(process.env.AWS_ENDPOINT_URL, { method: 'POST', headers, body: new URLSearchParams({ Version: '2016-11-15', Action, ...given }) });
  const text = await answer.text();
  if (!answer.ok) throw new Error(text);
  return text;
}
for (let number = 0; number < ${times}; number += 1) {
  const [url] = spawnSync('etcdctl', ['endpoint', 'status'], { encoding: 'utf8' }).stdout.split('\\n').map((line) => line.split(', ')).find((fields) => fields[4] === 'true');
  const leader = new URL(url).hostname;
  const found = await ec2('DescribeInstances', { 'Filter.1.Name': 'tag:Name', 'Filter.1.Value.1': leader, 'Filter.2.Name': 'instance-state-name', 'Filter.2.Value.1': 'running' });
  const [id] = /\\bi-[0-9a-f]{8,}/.exec(found);
  console.log('${says} ' + leader + ' (' + id + ')');
  await ec2('TerminateInstances', { 'InstanceId.1': id, SkipOsShutdown: 'true' });
  await sleep(3_000);
  while (spawnSync('etcdctl', ['endpoint', 'health'], { stdio: 'ignore' }).status !== 0) await sleep(500);
}
${then}
`;

describe("firedrill during, in the lab", function () {
  this.timeout("8m");
  let lab: string;
  let runs: RunsFolder;
  eachInLab((test) => ({ lab, runs } = test));
  const during = (...args: string[]): ReturnType<typeof besideWitness<Ended>> =>
    besideWitness([writes], () => startFiredrill(["during", "--lab", lab, "--out", runs.path, ...args]).ended, lab);
  const script = (text: string): string => put(runs.drills(), "change.mjs", text);

  it("measures a rolling replacement of etcd by a script, as a witness does", async () => {
    const {
      ended: { code, stderr },
      testimony,
    } = await during("--objective", "longestOutage: 1m", "--", process.execPath, script(rolling(2, "replacing")));
    assert.equal(code, 0, stderr);
    const report = runs.report();
    expectAgreement(report, "writes", testimony);
    assert.doesNotMatch(JSON.stringify(report.notes), /replacing peer-/);
  });

  it("measures a program that fails half way, and names it in the JUnit file", async () => {
    const apply = rolling(
      1,
      "aws_instance.peer: Destroying...",
      "console.error('Error: waiting for the second instance: timeout'); process.exit(1);",
    );
    const {
      ended: { code, stderr },
      testimony,
    } = await during("--", process.execPath, script(apply));
    assert.equal(code, 7, stderr);
    const report = runs.report();
    expectAgreement(report, "writes", testimony);
    assert.match(report.verdict.headline, /^Held: Your command failed with exit code 1,/);
    assert.match(
      textAt(runs.path, report.run.id, "report.xml"),
      /<testcase name="the command succeeds: [^"]*"[^>]*>\s*<failure message="it failed, with exit code 1"/,
    );
  });
});
