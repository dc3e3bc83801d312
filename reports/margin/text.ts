import { plainStyle } from "../format.ts";
import { fieldLines } from "../fields/render.ts";
import { sentenceLines } from "../terminal/columns.ts";
import { brokenRuns, type Margin } from "../words/margin.ts";
import { said, type Maybe } from "../words/sentences.ts";
import { visibleMessage } from "../escaping/untrusted.ts";

/** What a margin ends with in a terminal. Ends without a newline. */
export function marginText(margin: Margin, columns: number | undefined): string {
  const { headline, ending, certainty, beyond, gaveOut, forecast, capacity } = margin;
  const wrapped = (...texts: Maybe[]): string[] =>
    said(...texts).flatMap((text) => sentenceLines(visibleMessage(text), columns));
  const [lowest] = brokenRuns(margin);
  const { impact, cause } = lowest?.fields ?? {};
  return [
    wrapped(headline, ending),
    wrapped(certainty, beyond, forecast),
    [
      ...wrapped(gaveOut, lowest?.says),
      ...fieldLines({ impact, cause }, { ...plainStyle, ...(columns && { columns }) }),
    ],
    wrapped(capacity && `For a capacity plan: ${capacity}`),
  ]
    .flatMap((lines) => lines.join("\n") || [])
    .join("\n\n");
}
