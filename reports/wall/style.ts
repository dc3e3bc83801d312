import { style as reportStyle } from "../page/document.ts";

/** The report's style, made readable from three metres away. */
export const wallStyle = `${reportStyle}
html { font-size: 18px; }
body { max-width: none; padding: 16px 24px 32px; }
.wall-top { display: flex; flex-wrap: wrap; gap: 4px 28px; align-items: baseline; }
.wall-top h1 { font-size: clamp(22px, 2.1vw, 40px); }
.wall-top p { color: var(--faint); overflow-wrap: anywhere; } .wall-top #coming { font-weight: 650; color: var(--ink); margin-left: auto; }
.wall-phase { display: flex; gap: 8px 48px; align-items: center; justify-content: space-between; border-radius: 16px; padding: 14px 32px; background: var(--card); border: 3px solid var(--line); margin-top: 12px; }
.wall-phase strong { font-size: clamp(48px, 8vw, 150px); line-height: 1; font-weight: 800; letter-spacing: -0.03em; }
.wall-phase[data-phase=breaking], .wall-phase[data-phase=broken] { background: var(--broken); color: var(--broken-ink); border-color: var(--broken); }
.wall-phase[data-phase=recovering], .wall-phase[data-phase=restoring], .wall-phase[data-phase=inconclusive] { background: var(--inconclusive); color: var(--inconclusive-ink); border-color: var(--inconclusive); }
.wall-phase[data-phase=held] { background: var(--held); color: var(--held-ink); border-color: var(--held); }
.wall-clock, .wall-figure { font-variant-numeric: tabular-nums; text-align: right; min-width: 0; max-width: 24ch; }
.wall-clock b, .wall-figure b { display: block; font-size: clamp(38px, 5.6vw, 108px); line-height: 1; letter-spacing: -0.02em; }
.wall-figure b { font-size: clamp(32px, 4.4vw, 84px); }
.wall-clock span, .wall-figure span { font-size: clamp(16px, 1.4vw, 26px); overflow-wrap: anywhere; }
.wall-clock[hidden], .wall-figure[hidden], .wall-lost[hidden] { display: none; }
.wall-clock.is-over b { text-decoration: underline; text-decoration-thickness: 0.08em; }
.wall-lost { background: #a30f0f; color: #fff; border-radius: 12px; padding: 12px 24px; margin-top: 12px; font-size: clamp(18px, 1.8vw, 30px); font-weight: 650; }
.wall-ended { font-size: clamp(18px, 1.6vw, 30px); margin-top: 12px; white-space: pre-line; }
#fields { font-size: clamp(16px, 1.3vw, 26px); } #fields .fields { margin: 8px 0; }
.wall-ended:empty, .stop-said:empty, #coming:empty { display: none; }
.wall-now { display: grid; grid-template-columns: repeat(3, minmax(0, 1fr)); gap: 14px; margin-top: 14px; }
.now-part { background: var(--card); border: 1px solid var(--line); border-radius: 12px; padding: 12px 20px; min-width: 0; }
.now-part h2, .wall .part h2 { font-size: clamp(16px, 1.2vw, 22px); color: var(--faint); font-weight: 600; margin-bottom: 4px; }
.hits { list-style: none; font-size: clamp(18px, 1.7vw, 28px); line-height: 1.3; overflow-wrap: anywhere; }
.hits li + li { margin-top: 6px; }
.hits span { color: var(--faint); font-size: 0.78em; display: block; }
.hits em, .hits i { font-style: normal; font-weight: 650; color: var(--bad-text); font-variant-numeric: tabular-nums; }
.hits .is-bad b::before { content: '✗ '; color: var(--bad-text); } .hits .is-unknown b::before { content: '? '; }
.quiet, .tally { font-size: clamp(18px, 1.7vw, 28px); }
.slo-list { list-style: none; }
.standing { display: grid; grid-template-columns: 11.5em minmax(0, 2fr) minmax(0, 1.6fr) minmax(0, 1.4fr); gap: 4px 20px; align-items: center; padding: 8px 0; border-top: 1px solid var(--hair); font-size: clamp(18px, 1.5vw, 26px); }
.standing:first-child { border-top: 0; }
.standing .badge { font-size: 0.86em; padding: 3px 14px; justify-self: start; }
.badge.open { border: 2px solid var(--off-deep); }
.standing .measured { color: var(--faint); font-size: 0.82em; }
.lanes { font-size: 16px; } .lane-name small { font-size: 14px; } .lane text { font-size: 14px; }
.compact .lane-name small { font-size: 12px; }
.stop { margin-top: 20px; display: flex; flex-wrap: wrap; gap: 10px 14px; align-items: center; }
.stop label { color: var(--faint); }
.stop input { font: inherit; padding: 8px 12px; border: 2px solid var(--off-deep); border-radius: 8px; background: var(--card); color: var(--ink); width: 22em; max-width: 100%; }
.stop button { font: inherit; font-weight: 750; padding: 10px 26px; border: 0; border-radius: 8px; background: #a30f0f; color: #fff; cursor: pointer; }
.stop button:disabled { opacity: 0.55; cursor: default; }
.stop-said { width: 100%; white-space: pre-wrap; }
/* A screen on the wall shows all of it at once: what is too much for the charts scrolls within them. */
@media (min-width: 1200px) and (min-height: 800px) {
  body.wall { height: 100vh; padding: 14px 24px; display: grid; grid-template-rows: auto minmax(0, 1fr); }
  .wall main { min-height: 0; display: grid; gap: 12px 14px; grid-template-columns: minmax(0, 5fr) minmax(0, 4fr); grid-template-rows: repeat(4, auto) minmax(0, 1fr) auto; }
  .wall main > * { margin: 0; grid-column: 1 / -1; }
  .wall .wall-phase { margin-top: 10px; } .wall .wall-figure { max-width: none; } .wall .wall-figure b { white-space: nowrap; }
  .wall main:has([data-phase=held]) .wall-now { display: none; } .wall main:has([data-phase=held]) .wall-phase { padding: 48px 64px; }
  .wall .part { min-height: 0; overflow: auto; padding: 12px 20px; }
  .wall .wall-slos { grid-column: 2; grid-row: 5; } .wall .wall-charts { grid-column: 1; grid-row: 5; }
  .wall .standing { grid-template-columns: 8.5em minmax(0, 1fr); padding: 6px 0; font-size: clamp(16px, 1.15vw, 22px); } .wall .standing > :nth-child(n + 3) { grid-column: 2; }
  .wall .stop { grid-row: 6; justify-content: flex-end; } .wall .axis .faint { display: none; }
  .wall .hits span { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; overflow: hidden; }
  .wall .stop-said { max-height: 4.5em; overflow: auto; text-align: right; }
}
@media (max-width: 900px) {
  .wall-now { grid-template-columns: minmax(0, 1fr); }
  .standing { grid-template-columns: minmax(0, 1fr); }
}
@media (max-width: 720px) {
  body { padding: 12px; }
  .wall-phase { display: block; padding: 16px; }
  .wall-clock, .wall-figure { text-align: left; margin-top: 8px; }
  .wall-top #coming { margin-left: 0; }
}
`;
