import { pagesWithLab, runExamples } from "../e2e/reference-examples.ts";
import { noSharedLab } from "../e2e/shared-lab.ts";
import { fetchKubernetes } from "../isolation/kubernetes.ts";

describe("the examples of the reference that start a lab", function () {
  this.timeout("10m");

  before(() => Promise.all([noSharedLab(), fetchKubernetes()]));

  for (const page of pagesWithLab) it(`print what ${page} shows`, () => runExamples(page));
});
