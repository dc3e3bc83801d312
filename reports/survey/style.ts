const frame = `
html { scroll-padding-top: 104px; }
.hero h2 { font-size: min(44px, 9vw); } .hero .sign { width: 44px; height: 44px; }
.toolbar { position: sticky; top: 0; z-index: 3; display: flex; align-items: center; gap: 8px 28px; height: 56px; margin: 8px 0 -12px; background: var(--ground); }
.toolbar .search { flex: 1; flex-wrap: nowrap; gap: 14px; margin: 0; font-size: 14px; white-space: nowrap; min-width: 0; }
.toolbar #search { max-width: 24rem; padding: 6px 12px; } .toolbar ::placeholder { color: var(--faint); } .toolbar label { color: inherit; cursor: pointer; }
.toolbar nav { display: flex; gap: 18px; font-size: 13.5px; } .toolbar nav a:not(:hover) { text-decoration: none; }
.copyable { display: flex; align-items: flex-start; gap: 8px; }
.copyable .command { flex: 1; min-width: 0; padding: 6px 10px; font-size: 12.5px; } .copy { width: 5.4rem; padding: 6px 0; }
button[aria-pressed='true'] { background: var(--accent-soft); border-color: var(--accent); text-decoration: underline; }
.part[role='alert'] { background: var(--inconclusive); color: var(--inconclusive-ink); }
.part > .legend { margin-bottom: 12px; gap: 6px 18px; }
@media (max-width: 900px) { .toolbar nav, html:not(.scripted) .toolbar { display: none; } }
@media (max-width: 720px) { .toolbar .search { gap: 8px; font-size: 12.5px; } .copyable { flex-direction: column; align-items: stretch; gap: 4px; } .copy { align-self: flex-end; } }
@media print { .toolbar { display: none; } }
`;

const grid = `
.grid-box.long { border-bottom: 1px solid var(--control); max-height: max(24rem, 70vh); overflow-y: auto; scroll-padding-top: 40px; margin: 0 -4px; padding: 0 4px; }
.grid { table-layout: fixed; width: auto; font-size: 14px; } .grid.has-notes { width: 100%; } .grid-box + .grid-box { margin-top: 18px; }
.grid th, .grid td, .grid td:last-child { padding: 5px 6px 5px 0; vertical-align: middle; }
.grid thead th { position: sticky; top: 0; background: var(--card); }
.grid thead th:first-child { width: 15rem; } .grid:has(.asked) thead th:first-child { width: 21rem; } .grid thead .verdicts { width: 8.8rem; padding-left: 10px; }
.grid tbody th { line-height: 1.3; overflow-wrap: anywhere; } .grid tbody th small { font-size: 11.5px; }
.grid tbody th a { color: inherit; text-decoration-color: var(--control); text-underline-offset: 3px; }
.outcome { display: block; border: 1.5px solid transparent; border-radius: 6px; padding: 5px 8px; color: var(--ink); font-size: 12.5px; font-variant-numeric: tabular-nums; text-decoration: none; }
a.outcome:hover { border-color: var(--ink); text-decoration: underline; }
.outcome.held { background: color-mix(in srgb, var(--good) 60%, var(--card)); }
.outcome.lossy { border-color: var(--inconclusive); }
.outcome.qualified { border-color: var(--off-deep); }
.outcome.broken { background: var(--broken); color: var(--broken-ink); font-weight: 600; }
.outcome.predicted { border-color: var(--bad); color: var(--bad-text); font-weight: 600; }
.outcome.inconclusive { background: var(--inconclusive); color: var(--inconclusive-ink); }
.outcome.not-run { border: 1.5px dashed var(--off-deep); color: var(--faint); }
.legend .outcome { width: 22px; padding: 0; text-align: center; flex: none; }
.row-notes .outcome { display: inline-block; min-width: 2.6rem; margin: 2px 4px 2px 0; padding: 4px; text-align: center; white-space: nowrap; }
.chip { display: inline-block; margin-right: 6px; font-size: 12.5px; color: var(--faint); overflow-wrap: anywhere; }
.chip.sentence { display: block; margin-top: 2px; color: inherit; }
.chip a { color: inherit; } .chip a:not(:hover) { text-decoration: none; } .chip.hard { color: var(--ink); font-weight: 600; }
.grid td.row-notes, .grid.has-notes thead th:last-child { padding-left: 8px; line-height: 1.25; }
@media (max-width: 1150px) { .grid { width: 100%; } .grid thead th:first-child { width: 18%; } .grid:has(.asked) thead th:first-child { width: 24%; } .grid thead .verdicts { width: auto; } }
@media (max-width: 820px) {
  .grid, .grid tbody { display: block; } .grid thead, .grid td:empty { display: none; }
  .grid tr { display: grid; grid-template-columns: repeat(auto-fill, minmax(6.4rem, 1fr)); gap: 6px; padding: 12px 0; }
  .grid th, .grid td, .grid td:last-child { padding: 0; } .grid th, .grid .row-notes { grid-column: 1 / -1; }
  .grid td::before { content: attr(data-title); display: block; font-size: 12px; color: var(--faint); }
}
@media print { .grid-box.long { max-height: none; } }
`;

const findings = `
.finding { margin-top: 8px; border: 1px solid var(--line); border-left: 4px solid var(--bad); border-radius: 8px; }
.finding.inconclusive { border-left-color: var(--inconclusive); } .finding.not-run { border-left-color: var(--off-deep); }
.finding summary { padding: 8px 14px; color: inherit; font-size: 14px; font-weight: 400; } .finding[open] summary { font-weight: 600; }
.finding > div { display: grid; grid-template-columns: minmax(0, 1fr); gap: 8px; padding: 0 14px 14px; font-size: 13.5px; }
.finding:has(:target) { outline: 2px solid var(--accent); }
.finding .where { display: flex; flex-wrap: wrap; gap: 6px; overflow-wrap: anywhere; } .where .outcome { padding: 1px 8px; }
.finding ul { list-style: none; color: var(--faint); }
.finding > div > dl { display: grid; grid-template-columns: 3.2rem minmax(0, 1fr); gap: 8px; align-items: baseline; }
.finding dt { color: var(--faint); } .finding dd p { margin-bottom: 4px; }
@media screen and (min-width: 821px) { .findings:has(> :nth-child(11)) { max-height: max(24rem, 70vh); overflow-y: auto; scroll-padding-top: 60px; margin: 0 -4px; padding: 0 4px 4px; } }
@media (max-width: 720px) { .finding > div > dl { grid-template-columns: minmax(0, 1fr); gap: 2px; } }
`;

const graph = `
.hard { --edge: var(--bad-text); --stroke: 3px solid; } .soft { --edge: var(--good-deep); --stroke: 2px dashed; }
.not-exercised { --edge: var(--faint); --stroke: 2px dotted; } .unknown { --edge: var(--unknown-deep); --stroke: 1px solid; }
.legend.edges i { width: 28px; height: 0; border-radius: 0; border-top: var(--stroke) var(--edge); background: none; }
.graph { margin: 8px auto; } .graph text { text-anchor: middle; dominant-baseline: central; }
.graph a text { font: 600 13px var(--mono); fill: var(--ink); }
.graph rect { fill: var(--accent-soft); stroke: var(--accent); } .graph .external rect { fill: var(--ground); stroke: var(--control); }
.graph a:hover rect { stroke-width: 2.5; } .graph marker path { fill: var(--edge); }
.edge path { fill: none; stroke: var(--edge); } .edge.hard path { stroke-width: 2.5; }
.edge.soft path { stroke-width: 1.8; stroke-dasharray: 6 4; } .edge.not-exercised path { stroke-width: 1.8; stroke-dasharray: 2 3; }
.caption { display: flex; justify-content: space-between; margin-bottom: 6px; font-size: 12.5px; color: var(--faint); }
.explorer { display: grid; grid-template-columns: 16rem minmax(0, 1fr); gap: 16px 24px; }
.explorer ol, .side ul { list-style: none; max-height: 30rem; overflow-y: auto; font-size: 13px; }
.explorer nav a { display: flex; justify-content: space-between; gap: 8px; padding: 4px; border-top: 1px solid var(--hair); color: inherit; text-decoration: none; overflow-wrap: anywhere; outline-offset: -2px; }
.explorer nav a:hover { background: var(--accent-soft); }
.neighbourhood { display: none; justify-content: center; padding: 14px; border-radius: 10px; background: var(--ground); }
.neighbourhood:target, .explorer .neighbourhoods:not(:has(:target)) > :first-child { display: flex; }
.neighbourhood h3 { flex: 0 0 9.5rem; align-content: center; margin-top: 25px; padding: 10px; border: 1px solid var(--accent); border-radius: 8px; background: var(--accent-soft); font: 600 13px/1.4 var(--mono); text-align: center; overflow-wrap: anywhere; }
.side { flex: 0 1 34rem; min-width: 0; } .side.to .caption { justify-content: flex-end; }
.side li { display: flex; align-items: center; } .side li + li { margin-top: 6px; } .side.to li { flex-direction: row-reverse; }
.box { flex: 1; min-width: 0; padding: 5px 10px; border: 1px solid var(--line); border-radius: 8px; background: var(--card); } .box a { font-weight: 600; text-decoration: none; } .box small { font-size: 11.5px; }
.arrow { position: relative; flex: 0 0 6.2rem; margin: 0 8px 18px 0; border-bottom: var(--stroke) var(--edge); color: var(--edge); font-size: 12px; text-align: center; } .arrow a { color: inherit; }
.arrow::after { content: ''; position: absolute; right: -8px; top: calc(100% - 4px); width: 10px; height: 10px; background: var(--edge); clip-path: polygon(0 0, 100% 50%, 0 100%); }
.calls { position: relative; } .calls .strength { color: var(--edge); font-weight: 600; white-space: nowrap; } .calls a { color: inherit; }
.plain.calls th[scope='row'] { white-space: normal; } .calls small { max-width: 26rem; }
@media (min-width: 1000px) { .graph { max-width: 100%; height: auto; } }
@media (max-width: 1000px) { .explorer { grid-template-columns: minmax(0, 1fr); } .explorer ol { max-height: 12rem; } }
@media (max-width: 720px) { .neighbourhood { flex-direction: column; gap: 10px; padding: 10px; } .side, .neighbourhood h3 { flex: none; margin: 0; } }
@media print { .explorer ol, .side ul { max-height: none; } .graph { max-width: 100%; height: auto; } }
`;

const times = `
.times { list-style: none; font-size: 13.5px; --dot: var(--accent); } .times .slower { --dot: var(--bad); }
.times li:not([hidden]) { display: grid; grid-template-columns: minmax(0, 2fr) minmax(0, 3fr); gap: 4px 24px; align-items: center; padding: 8px 0; border-top: 1px solid var(--hair); overflow-wrap: anywhere; }
.times p { color: var(--faint); } .times .slower p { color: var(--bad-text); font-weight: 600; }
.times circle { fill: var(--dot); fill-opacity: 0.6; } .times .was { fill: transparent; stroke: var(--faint); }
.times text { font-size: 11px; fill: var(--faint); } .times .mark { stroke: var(--line); }
.times .middle { stroke: var(--ink); stroke-width: 2; } .times .tolerated { stroke: var(--faint); stroke-dasharray: 3 3; }
@media screen and (min-width: 821px) { .times:has(> :nth-child(11)) { max-height: max(24rem, 70vh); overflow-y: auto; } }
@media (max-width: 720px) { .times li:not([hidden]) { grid-template-columns: minmax(0, 1fr); } }
`;

/** A run's verdict has a second line to itself, since its fields need the width. */
const runs = `
.views + .scroll { margin-top: 10px; }
.runs .result { width: 42%; }
@media (min-width: 1000px) {
  .runs, .runs thead, .runs tbody { display: block; }
  .runs tr { display: grid; grid-template-columns: 9.5rem minmax(0, 1.5fr) 10rem 7rem minmax(0, 1fr) 6rem 3.2rem; grid-template-rows: auto 1fr; }
  .runs tbody tr { padding: 4px 0; } .runs tbody tr > :nth-child(-n + 2) { grid-row: span 2; }
  .plain.runs th[scope='row'] { white-space: normal; }
  .runs .result { grid-area: 2 / 3 / auto / -1; width: auto; padding-top: 0; }
  .runs thead th:nth-child(7) { position: absolute; width: 1px; padding: 0; overflow: hidden; clip-path: inset(50%); }
}
`;

export const overviewStyle = frame + runs + grid + findings + times + graph;
