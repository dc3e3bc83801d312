import { useCluster } from "./cluster/index.ts";
import { shop } from "./survey/first-namespace.ts";
import { expectSurvey, partOf } from "./survey/harness.ts";
import { namespaceOf } from "./survey/services.ts";

describe("a survey with dependencies, among 12 workloads,", function () {
  this.timeout("45m");
  useCluster();

  it("accuses none of the 4 sound ones of the shop", () =>
    expectSurvey(partOf(namespaceOf(shop), "sound"), "--dependencies"));

  it("names and fixes the 8 weaknesses of the shop", () =>
    expectSurvey(partOf(namespaceOf(shop), "weak"), "--dependencies"));
});
