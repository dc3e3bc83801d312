import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { sampleAws, sampleEnvironment } from "../sample-platform.ts";
import { awsCommand, byHandText, etcdctl, kubectl } from "../../../runner/platform/index.ts";
import { commandLines, createMask, messageParts, outputOf, shellCommand } from "../../../runner/core/index.ts";
import { linkToAws } from "../../../runner/platform/aws/link.ts";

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

  it("keeps a word with a line break or an invisible character on one line, and unchanged", () => {
    const word = "a\nb\\n\t100%\u200b1";
    const [command] = messageParts(commandLines(shellCommand("printf", "%s", word)))[0]!.commands;
    assert.match(command!, /^[ -~]+$/);
    assert.equal(execFileSync("sh", ["-c", command!], { encoding: "utf8" }), word);
  });

  it("names the profile and endpoint that variables chose, without adding them to the environment", async () => {
    const own = sampleEnvironment();
    const before = JSON.stringify(own);
    await linkToAws(own.aws!, {
      variables: { AWS_PROFILE: "staging", AWS_ENDPOINT_URL: "http://127.0.0.1:1" },
      mask: createMask(),
    });
    assert.match(awsCommand(own, "x"), / --profile staging --endpoint-url http:\/\/127\.0\.0\.1:1$/);
    assert.equal(JSON.stringify(own), before);
  });

  it("comes with the account's number if the run had keys, and so no profile", async () => {
    const own = sampleEnvironment();
    await linkToAws(own.aws!, { variables: { AWS_PROFILE: "other", AWS_ACCESS_KEY_ID: "key" }, mask: createMask() });
    assert.equal(
      byHandText(own, [awsCommand(own, "x")]),
      "; with credentials for AWS account 123456789012, by hand:\n\taws x --region eu-west-1\n",
    );
  });

  it("takes another command's output as one word", () => {
    assert.equal(wordsOf(awsCommand(environment, outputOf("echo a b")))[1], "a b");
  });
});
