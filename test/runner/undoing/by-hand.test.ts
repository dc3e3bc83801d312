import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { awsCommand, etcdctl, kubectl, outputOf } from "../../../runner/undoing/by-hand.ts";
import { sampleAws, sampleEnvironment } from "../sample-platform.ts";

describe("a command to run by hand", () => {
  const name = `it's a $(echo name); "really"`;
  const environment = sampleEnvironment({
    aws: { ...sampleAws, profile: name },
    etcd: { endpoints: ["http://[::1]:2379"], clusterId: "cafe", username: name },
    kubernetes: { kubeconfig: "/k", context: name },
  });
  /** The arguments that a shell would pass to the program. */
  const wordsOf = (command: string): string[] =>
    execFileSync("sh", ["-c", `printf '%s\\n' ${command}`], { encoding: "utf8" }).split("\n");

  for (const command of [awsCommand, etcdctl, kubectl]) {
    it(`from ${command.name} keeps each name one word, whatever is in it`, () => {
      assert.equal(wordsOf(command(environment, name)).filter((word) => word === name).length, 2);
    });
  }

  it("takes another command's output as one word", () => {
    assert.equal(wordsOf(awsCommand(environment, outputOf("echo a b")))[1], "a b");
  });
});
