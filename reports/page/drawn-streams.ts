import type { JudgedProbe, JudgedStream } from "../../runner/judging/index.ts";
import { cut } from "../words/sentences.ts";
import { longestOutage } from "../words/verdicts.ts";

/** How many lanes of one probe a page can hold and stay readable. */
const most = { streams: 18, requests: 6 };

/**
 * The streams that have a lane, in their own order, and those of them whose requests are drawn: those that say
 * something first.
 */
export function drawnStreams({ streams }: JudgedProbe): {
  readonly shown: readonly JudgedStream[];
  readonly withRequests: ReadonlySet<JudgedStream>;
} {
  const downMs = ({ outages }: JudgedStream): number => longestOutage(outages)?.lengthMs ?? 0;
  const worstFirst = [...streams].sort((left, right) => downMs(right) - downMs(left));
  const chosen = new Set(cut(worstFirst, most.streams).shown);
  return {
    shown: streams.filter((stream) => chosen.has(stream)),
    withRequests: new Set(cut(worstFirst, most.requests).shown),
  };
}

/** What a stream is called among those of its probe: `peer-1` of `members/peer-1`. */
export function withoutPrefix(stream: string, probe: string): string {
  return stream.startsWith(`${probe}/`) ? stream.slice(probe.length + 1) : stream;
}
