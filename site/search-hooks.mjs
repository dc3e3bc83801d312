// The generator's own search only finds exact phrases. This replaces its results with those of `firedrill help`.
import { indexSections } from "../cli/terminal/manual-index.ts";

const maxResults = 8;
let loading;

const anchorOf = (heading) =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");

export async function onSearch(query, [own]) {
  loading ??= import("./pages/sections.json").then((sections) => indexSections(sections.default));
  const search = await loading;
  own.result = search(query, maxResults).map(({ topic, title, heading, excerpt }) => ({
    type: "content",
    title: heading === "" ? title : `${title}: ${heading}`,
    link: `/${topic}.html${heading && `#${anchorOf(heading)}`}`,
    statement: excerpt.replaceAll("`", ""),
    highlightInfoList: [],
    query,
  }));
}
