import assert from "node:assert/strict";
import html from "../../../reports/html.ts";
import text from "../../../reports/text.ts";
import { requestsTable } from "../../../reports/tables/requests.ts";
import { totalRequests } from "../../../reports/data/request-totals.ts";
import { outageLength } from "../../../reports/words/times.ts";
import { nodes, nodesRun } from "../sample/requests.ts";
import { requestsRun } from "../sample-runs.ts";

describe("requests from several nodes", () => {
  const [probe] = nodesRun.probes;
  const down = probe!.streams.find(({ outages }) => outages.length > 0)!;

  it("have a total that counts each of them once", () => {
    const total = totalRequests(probe!)!;
    const due = total.slices.reduce(
      (sum, { ok, unknown, failed }) =>
        sum + ok + unknown + Object.values(failed).reduce((all, count) => all + count, 0),
      0,
    );
    assert.equal(due, total.good + total.bad + total.unknown);
    assert.equal(
      due,
      probe!.streams.reduce((sum, { good, bad, unknown }) => sum + good + bad + unknown, 0),
    );
    assert.equal(totalRequests(requestsRun.probes[0]!), null);
  });

  it("have their total first in the table, then the node that failed", () => {
    const { rows } = requestsTable(nodesRun);
    assert.deepEqual(
      rows.slice(0, 2).map((row) => [row["requests of"], row["rate"]]),
      [
        ["pay, all 6", "120/s"],
        [down.name, "20/s"],
      ],
    );
    assert.match(text.render(nodesRun), /requests of .*\n {2}pay, all 6 /);
  });

  it("have three charts and a strip per node, with its outages; the rest is collapsed", () => {
    const page = html.render(nodesRun);
    const [open] = page.slice(page.indexOf('class="lanes"')).split('<details class="single">');
    const labels = [...open!.matchAll(/aria-label="(pay[^"]*)"/g)].map(([, label]) => label!);
    assert.deepEqual(
      labels
        .map((label) => label.split(":", 1)[0])
        .filter((label) => !label!.startsWith("pay/ip-10-200-4-10: the median"))
        .slice(0, 3),
      ["pay, all 6 requests", "pay, all 6 failures", "pay, all 6 latency"],
    );
    for (const node of nodes)
      assert.ok(
        labels.some((label) => label.startsWith(`pay/${node}: `)),
        node,
      );
    assert.ok(open!.includes(`${outageLength(down.outages[0]!)}</text>`));
  });
});
