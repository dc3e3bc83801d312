import type { IncomingHttpHeaders, RequestOptions } from "node:http";
import https from "node:https";
import http from "../node-http.ts";

/** One value of a query's result, with the labels of its series. */
export interface Sample {
  readonly labels: string;
  readonly value: number;
}

/** The same at a point in time: UTC, milliseconds since 1970. */
export interface Point extends Sample {
  readonly atMs: number;
}

/** From `fromMs` up to, but not including, `toMs`: UTC, milliseconds since 1970. */
export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A GET that follows no redirect, so credentials go to no other host. */
export function getText(
  url: URL,
  options: RequestOptions,
): Promise<{ readonly status: number; readonly headers: IncomingHttpHeaders; readonly text: string }> {
  return new Promise((resolve, reject) => {
    const request = (url.protocol === "https:" ? https : http).get(url, options, (answer) => {
      let text = "";
      answer.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
      answer
        .on("end", () => resolve({ status: answer.statusCode ?? 0, headers: answer.headers, text }))
        .on("error", reject);
    });
    request.on("error", reject);
  });
}
