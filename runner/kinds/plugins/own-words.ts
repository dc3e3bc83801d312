import { readFileSync } from "node:fs";
import { hidden, type Quote } from "../../core/index.ts";
import type { PluginFile } from "./protocol.ts";

/**
 * For a plugin that sees private responses, any of which it may put into a reason, an error or its output. A text is
 * kept as far as it is written in the plugin's own files, along with a status after that.
 */
export function onlyOwnWords({ hashes }: PluginFile): Quote {
  const source = Object.keys(hashes)
    .filter((path) => !path.includes("/node_modules/"))
    .map((path) => readFileSync(path, "utf8"))
    .join("\n");
  const startsLiteral = (text: string): boolean => ['"', "'", "`"].some((mark) => source.includes(mark + text));
  return (text) => {
    let own = "";
    for (const word of text.split(/\b/)) {
      if (!startsLiteral(own + word)) break;
      own += word;
    }
    // Punctuation alone is the start of JSON, not of a reason.
    if (!/\w/.test(own)) own = "";
    if (/\b(?:status|HTTP|answered)\W*$/i.test(own)) own += /^[1-5]\d\d\b/.exec(text.slice(own.length))?.[0] ?? "";
    return own === text ? text : `${own.trim()} ${hidden}`.trim();
  };
}
