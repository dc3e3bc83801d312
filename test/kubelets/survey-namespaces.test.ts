import { useCluster } from "./cluster/index.ts";
import { shop } from "./survey/first-namespace.ts";
import { expectSurvey, partOf } from "./survey/harness.ts";
import * as ferries from "./survey/second-namespace.ts";
import { namespaceOf } from "./survey/services.ts";

describe("a survey with dependencies, among 12 workloads,", function () {
  this.timeout("45m");
  useCluster();

  for (const [name, namespace] of Object.entries({ shop: namespaceOf(shop), ferries })) {
    it(`accuses none of the 4 sound ones of the ${name}`, () =>
      expectSurvey(partOf(namespace, "sound"), "--dependencies"));

    it(`names and fixes the 8 weaknesses of the ${name}`, () =>
      expectSurvey(partOf(namespace, "weak"), "--dependencies"));
  }
});
