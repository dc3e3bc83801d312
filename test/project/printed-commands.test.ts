import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { root, textAt } from "../scratch.ts";

const programs = "kubectl|etcdctl|linkerd|istioctl";
const services = "ec2|ecs|eks|fis|iam|rds|s3|s3api|ssm|sts|kms|lambda|logs|route53|elbv2|autoscaling|wafv2";
/** A command that is written out, so that it names no cluster or account. */
const bare = [
  String.raw`\b(?:${programs}) (?:-|\$\{|(?:get|describe|delete|apply|create|label|annotate|patch|scale|rollout|exec|debug|auth|expose|autoscale|drain|cordon|uncordon|logs|del|put|alarm|member|endpoint|defrag|check|viz|inject)\b)`,
  String.raw`\baws (?:\$\{|(?:${services}) [a-z]|[\w-]+ (?:describe|list|get|put|create|delete|update|modify|start|stop)-)`,
  String.raw`(?:\[|shellCommand\()\s*"(?:kubectl|etcdctl|aws)",\s*"(?!configure|kubernetes|etcd|ssh)`,
];
/** A command in the middle of a text. */
const inProse = String.raw`[a-z:;,] \(?\$\{(?:kubectl\w*|awsCommand|etcdctl|\w+ByHand)\(`;

const exceptions: readonly (readonly [files: RegExp, line: RegExp, why: string])[] = [
  [/./, /\x60(?:kubectl|etcdctl) [^\x60$]*\x60.*",?$|give it as kubectl get/, "help compares a setting with a tool"],
  [/^runner\/platform\/commands\.ts/, /shellCommand/, "this is where they are built"],
  [/^runner\/environment\//, /let the command run kubectl exec/, "it describes a setting"],
  [/^cli\/lab\//, /firedrill lab exec --/, "it runs inside the lab"],
  [/^cli\/schedule\/emit\//, /kubectl apply -k/, "the cluster that runs a schedule may be another than it tests"],
];

describe("a kubectl, aws or etcdctl command that firedrill prints", () => {
  function linesLike(pattern: string): string[] {
    const written = new RegExp(`^(?!\\s*(?://|/?\\*)).*(?:${pattern}).*`, "gm");
    return globSync("{bundled,cli,runner,reports}/**/*.ts", { cwd: root }).flatMap((file) =>
      (textAt(root, file).match(written) ?? [])
        .filter((line) => !exceptions.some(([files, allowed]) => files.test(file) && allowed.test(line)))
        .map((line) => `${file}: ${line.trim()}`),
    );
  }

  it("comes from runner/platform/commands.ts, which names the cluster or profile", () => {
    assert.deepEqual(linesLike(bare.join("|")), []);
  });

  it("goes into its message through commandLines(), which gives it a line of its own", () => {
    assert.deepEqual(linesLike(inProse), []);
  });
});
