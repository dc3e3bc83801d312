/** The part of the style sheet for narrow pages, on which tables become lists. */
export const phoneStyle = `@media (max-width: 720px) {
  body { padding: 14px 12px 32px; }
  .part { padding: 16px 14px; }
  h1 { font-size: 22px; }
  .hero { padding: 18px 16px; } .hero h2 { font-size: min(42px, 9.6vw); } .hero .word { gap: 8px; } .hero .sign { width: 38px; height: 38px; } .hero .headline { font-size: 17px; }
  .figures { grid-template-columns: repeat(2, minmax(0, 1fr)); gap: 8px; } .figures > div { padding: 10px 12px; } .figures > :last-child:nth-child(odd) { grid-column: 1 / -1; } .figures b { font-size: 18px; }
  .lane, .lane-group { grid-template-columns: minmax(0, 1fr); }
  .lane { margin-top: 6px; }
  .lane-name, .compact .lane-name { text-align: left; display: flex; flex-wrap: wrap; gap: 0 8px; align-items: baseline; justify-content: flex-start; }
  .views > label { flex: 1 1 auto; min-width: 0; padding: 5px 4px; text-align: center; font-size: 13px; } .views > label .faint { display: block; margin: 0; }
  .axis .lane-name { display: none; }
  .reach thead { display: none; } .reach tr { display: grid; grid-template-columns: repeat(auto-fit, minmax(88px, 1fr)); }
  .reach th:first-child, .reach td:only-of-type { width: auto; grid-column: 1 / -1; padding-bottom: 0; } .reach td { padding: 2px 8px 4px 0; } .reach .idle { display: none; }
  .reach td::before { content: attr(data-to); font-size: 12px; overflow-wrap: anywhere; }
  .axis .odd, .axis .half .faint { display: none; }
  .axis .early text { text-anchor: start; } .axis .late text { text-anchor: end; }
  .plain { min-width: 700px; } .events, .said { min-width: 0; } .events td:nth-child(2) { display: none; } .events thead th:nth-child(2) { display: none; }
  .plain.stacked { min-width: 0; } .stacked, .stacked tbody { display: block; } .stacked thead { display: none; }
  .stacked tr { display: flex; flex-wrap: wrap; align-items: baseline; gap: 6px 18px; padding: 12px 0; }
  .plain.stacked td, .plain.stacked th[scope='row'] { display: block; min-width: 0; padding: 0; white-space: normal; text-align: left; overflow-wrap: anywhere; }
  .stacked th, .plain.stacked td.result { width: 100%; }
  .stacked [data-label]::before { content: attr(data-label); display: block; font-size: 12px; color: var(--faint); }
  .lane.trend { padding: 8px 0 10px 16px; } .trend svg { overflow: visible; } .lane.trend text { font-size: 30px; } .trend .date { translate: 0 22px; } .trend circle:not(.core) { r: 9px; }
  .hint { display: none; }
  .readout { margin: 8px -14px 0; padding: 8px 14px; max-height: 9rem; }
  .slos thead { display: none; }
  .slos tr { display: block; padding: 12px 0; } .slos tr:first-child { border-top: 0; padding-top: 0; }
  .slos td, .slos th { display: block; width: auto !important; padding: 3px 0; }
  .recovery, .recovery caption, .recovery thead, .recovery tbody { display: block; }
  .recovery thead th:not(.chart) { display: none; }
  .recovery tr { display: grid; grid-template-columns: minmax(0, 1fr) 5.4rem 4.2rem; gap: 0 8px; padding: 5px 0; }
  .recovery thead tr { display: block; } .recovery thead th.chart { display: block; width: 100%; padding: 0; }
  .recovery td, .recovery th { padding: 0; }
  .recovery td.chart { grid-column: 1 / -1; grid-row: 2; width: auto; }
  .recovery td.why { grid-column: 1 / -1; }
  .recovery .whole { float: none; display: block; }
  .notes li { grid-template-columns: minmax(0, 1fr); gap: 0; }
}`;
