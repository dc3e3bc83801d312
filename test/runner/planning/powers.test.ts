import assert from "node:assert/strict";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { powersOf, rightsOf } from "../../../runner/planning/permissions.ts";
import { sampleAws, sampleEnvironment } from "../sample-platform.ts";
import { drillOf } from "./every-kind.ts";

const kinds = await loadKinds();

const kubernetes = { kubeconfig: "kubeconfig", context: "c", namespaces: ["shop"] };

describe("rights that amount to root, or to a role", () => {
  const told: [kind: string, environment: object, says: RegExp][] = [
    ["pod-kill", {}, /^$/],
    ["instance-stop", {}, /^$/],
    ["cpu-pressure", { reach: { ssm: {} } }, /^ssm:SendCommand gives root on every instance/],
    [
      "cpu-pressure",
      { reach: { kubernetes: {} } },
      /^create pods in namespace kube-system gives root on every node.*a namespace of its own/,
    ],
    [
      "cpu-pressure",
      { reach: { kubernetes: { namespace: "ways" } } },
      /^create pods in namespace ways gives root on every node, and any service account there$/,
    ],
    [
      "container-signal",
      {},
      /^the right to patch pods, create pods\/exec in namespace shop allows running any code as the service accounts there/,
    ],
    ["asg-launch-failure", {}, /root on new machines.*\niam:PassRole .* only for those under aws\.passRoles/],
    ["asg-launch-failure", { aws: { ...sampleAws, passRoles: ["peer"] } }, /all permissions of peer$/],
    ["fis-experiment", {}, /all permissions of the role that the template names$/],
  ];
  for (const [kind, change, says] of told) {
    it(`are flagged for ${kind} with ${JSON.stringify(change)}`, () => {
      const environment = sampleEnvironment({ kubernetes, ...change });
      const rights = rightsOf([drillOf({ kind })], kinds, { environment });
      assert.match(powersOf(rights, environment).join("\n"), says);
    });
  }
});
