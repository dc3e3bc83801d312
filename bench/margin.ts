/** How often a simulated search of twelve runs has the edge in its interval, and how wide that is. */
import "../test/isolation/script.ts";
import { confidence, mostNoise } from "../runner/campaigns/margin/search.ts";
import { thousandSearches } from "../test/runner/campaigns/margin/searches.ts";
import { printFigures, type Figure } from "./figures.ts";

printFigures(
  [0, 0.05, 0.1, 0.2].flatMap((noise): Figure[] => {
    const { right, median } = thousandSearches("100/s..5000/s", noise);
    const limit = noise <= mostNoise ? 100 * confidence : 75;
    return [
      {
        what: `noise of ${100 * noise}%: intervals with the edge`,
        measured: right / 10,
        unit: "% of searches",
        limit,
        atLeast: true,
      },
      { what: "… typical width", measured: 100 * (median - 1), unit: "% of the lower bound", limit: 30 },
    ];
  }),
);
