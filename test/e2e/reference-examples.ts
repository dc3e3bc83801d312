// The examples of the manual's reference: commands whose output the page shows right below them.
import { globSync } from "node:fs";
import { dirname } from "node:path";
import { ownFolder } from "../../runner/core/own-folder.js";
import { FakeGrafana, grafanaToken } from "../runner/notifying/fake-grafana.ts";
import { freePorts, root, textAt } from "../scratch.ts";
import { followPage } from "./follow-page.ts";

/** The pages that explain something. The generated ones and the glossary are lists. */
export const explainingPages = globSync("docs/{reference/!(glossary),start/concepts}.md", { cwd: root })
  .filter((page) => !textAt(root, page).startsWith("<!-- Generated"))
  .sort();

/** These need a platform of the reader's own, so the tests of that platform's rig run them. */
export const pagesOnRigs = {
  database: "docs/reference/failover.md",
  kafka: "docs/reference/events.md",
  cluster: "docs/reference/platforms.md",
} as const;

const pages = explainingPages.filter((page) => !Object.values<string>(pagesOnRigs).includes(page));
const startsLab = (page: string): boolean => /lab\.md#a-temporary-lab\)|^## A temporary lab$/m.test(textAt(root, page));

export const pagesWithoutLab = pages.filter((page) => !startsLab(page));
export const pagesWithLab = pages.filter(startsLab);

/** The state after the tutorial's first two steps. */
const shopIsRunning = (shop: number, reviews: number): string =>
  [
    "```sh",
    "cd examples/tutorial",
    "node reviews.mjs >/dev/null & node shop.mjs >/dev/null &",
    `for port in ${shop} ${reviews}; do until (: </dev/tcp/127.0.0.1/$port) 2>/dev/null; do sleep 0.1; done; done`,
    "firedrill trust --yes",
    "```",
  ].join("\n");

/** Runs a page's examples in an empty folder, or beside the tutorial's shop if the page sends its reader there. */
export async function runExamples(page: string): Promise<void> {
  const [shop, reviews, receiver] = (await freePorts(3)) as [number, number, number];
  const grafana = await new FakeGrafana().listen();
  const needsShop = textAt(root, page).includes("tutorial.md#1-start-the-shop)");
  await followPage(page, {
    onlyWithOutput: true,
    replace: { 7080: shop, 7081: reviews, 7082: receiver, "https://grafana.example.com": grafana.replace(/\/$/, "") },
    variables: {
      GRAFANA_TOKEN: grafanaToken,
      // A test can't download the lab's Kubernetes, so it has to find the programs that were fetched before.
      ...(startsLab(page) && { XDG_CACHE_HOME: dirname(ownFolder("cache", process.env)!) }),
    },
    ...(needsShop && { before: shopIsRunning(shop, reviews) }),
  });
}
