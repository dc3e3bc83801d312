import { plainStyle } from "../format.ts";
import { fieldLines } from "../fields/render.ts";
import { paragraphs, sentenceLines } from "../terminal/columns.ts";
import { brokenRuns, type Margin } from "../words/margin.ts";
import { said, type Maybe } from "../words/sentences.ts";
import { visibleMessage } from "../escaping/untrusted.ts";

/** What a margin ends with in a terminal. Ends without a newline. */
export function marginText(margin: Margin, columns: number | undefined): string {
  const { headline, ending, certainty, beyond, gaveOut, forecast } = margin;
  const wrapped = (...texts: Maybe[]): string[] =>
    said(...texts).flatMap((text) => sentenceLines(visibleMessage(text), columns));
  const [lowest] = brokenRuns(margin);
  const { impact, cause } = lowest?.fields ?? {};
  return paragraphs([
    wrapped(headline, ending),
    wrapped(beyond, certainty, forecast),
    [
      ...wrapped(gaveOut, lowest?.says),
      ...fieldLines({ impact, cause }, { ...plainStyle, ...(columns && { columns }) }),
    ],
  ]).trimEnd();
}
