// The examples of the manual's reference: commands whose output the page shows right below them.
import { globSync } from "node:fs";
import { freePorts, root, textAt } from "../scratch.ts";
import { followPage, stepsOf } from "./follow-page.ts";

const pages = globSync("docs/{reference/*,start/concepts}.md", { cwd: root })
  .sort()
  .filter((page) => stepsOf(textAt(root, page)).some(({ shown }) => shown !== undefined));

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
  const [shop, reviews] = (await freePorts(2)) as [number, number];
  const needsShop = textAt(root, page).includes("tutorial.md#1-start-the-shop)");
  await followPage(page, {
    onlyWithOutput: true,
    replace: { 7080: shop, 7081: reviews },
    ...(needsShop && { before: shopIsRunning(shop, reviews) }),
  });
}
