import { pagesWithoutLab, runExamples } from "./reference-examples.ts";

describe("the examples of the reference", function () {
  this.timeout("5m");

  for (const page of pagesWithoutLab) it(`print what ${page} shows`, () => runExamples(page));
});
