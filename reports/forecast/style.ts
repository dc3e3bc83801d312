export const forecastStyle = `
body { max-width: 1440px; }
.state { display: inline-block; min-width: 4.6rem; border-radius: 5px; padding: 1px 8px; font-size: 12.5px; font-weight: 600; font-variant-numeric: tabular-nums; white-space: nowrap; }
.state.fine { background: var(--off); color: var(--faint); font-weight: 500; }
.state.weaker { background: var(--pending); color: var(--ink); }
.state.down { background: var(--broken); color: var(--broken-ink); }
.state.unknown { background: repeating-linear-gradient(135deg, var(--unknown) 0 6px, var(--card) 6px 9px); color: var(--ink); outline: 1px solid var(--unknown-deep); outline-offset: -1px; }
.outlook.plain th[scope='row'] { min-width: 9rem; max-width: 16rem; white-space: normal; }
.outlook .works { white-space: nowrap; } .scroll + .faint { margin-top: 12px; }
.outlook td, .outlook th { padding-right: 10px; } .outlook .least { display: block; min-width: 11rem; }
.told { display: block; min-width: 5.6rem; } .told small { overflow-wrap: anywhere; }
.map { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 15rem), 1fr)); gap: 12px; margin-top: 12px; }
.map .zone { border: 1px solid var(--line); border-radius: 10px; padding: 10px 12px 12px; min-width: 0; }
.map .zone.is-lost { border-color: var(--bad); background: repeating-linear-gradient(135deg, transparent 0 9px, var(--hair) 9px 11px); }
.map .zone > button { width: 100%; text-align: left; font-size: 14px; }
.map .places { display: flex; flex-wrap: wrap; gap: 6px; margin: 8px -4px 0; padding: 4px; max-height: 22rem; overflow-y: auto; }
.map .places button { font: 12px/1.5 var(--mono); padding: 2px 8px; max-width: 100%; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.map button[aria-pressed='true'], .map .zone.is-lost .places button { background: var(--broken); color: var(--broken-ink); border-color: var(--broken); text-decoration: line-through; }
.map .has { outline: 2px solid var(--accent); outline-offset: 1px; }
.marks { display: flex; flex-wrap: wrap; align-items: baseline; gap: 6px 8px; margin-top: 10px; }
.marks button { font-size: 13px; padding: 1px 10px; } .marks button[aria-pressed='true'] { outline: 2px solid var(--accent); outline-offset: 1px; }
.taken { margin-top: 14px; }
.sum { position: sticky; top: 0; background: var(--card); padding: 6px 0; margin-top: 6px; z-index: 1; }
.taken ul { max-height: 34rem; overflow-y: auto; list-style: none; display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 17.5rem), 1fr)); gap: 0 24px; }
.taken li button { display: flex; justify-content: space-between; align-items: center; gap: 10px; width: 100%; border: 0; border-top: 1px solid var(--hair); border-radius: 0; padding: 5px 0; font-weight: 450; text-align: left; background: none; }
.taken li button > bdi { overflow-wrap: anywhere; min-width: 0; }
.taken li button[aria-pressed='true'] > bdi { font-weight: 700; }
.risks { display: grid; gap: 14px; }
.risk { border: 1px solid var(--line); border-left: 5px solid var(--off-deep); border-radius: 8px; padding: 12px 16px; min-width: 0; }
.risk.high { border-left-color: var(--bad); } .risk.medium { border-left-color: var(--inconclusive); }
.risk.is-closed { opacity: 0.75; }
.risk > * + * { margin-top: 6px; }
.risk h3 { text-wrap: pretty; } .risk h3 small { display: inline; margin-left: 6px; }
.risk ul { list-style: none; font-size: 13.5px; color: var(--faint); }
.risk .command { padding: 6px 10px; font-size: 12.5px; }
@media (max-width: 720px) {
  .map .places { max-height: 11rem; } .taken ul { max-height: 22rem; }
  .outlook.plain { min-width: 0; } .outlook thead { display: none; } .outlook, .outlook tbody { display: block; }
  .outlook tr { display: grid; grid-template-columns: repeat(auto-fill, minmax(6.6rem, 1fr)); gap: 6px 8px; padding: 12px 0; } .outlook tr:first-child { border-top: 0; }
  .outlook.plain th[scope='row'], .outlook td:has(.least) { grid-column: 1 / -1; max-width: none; } .outlook.plain th[scope='row'] { font-size: 15px; }
  .outlook.plain td, .outlook.plain th { padding: 0; min-width: 0; overflow-wrap: anywhere; }
  .outlook td::before { content: attr(data-title); display: block; font-size: 12px; line-height: 1.3; color: var(--faint); } .outlook td:has(.works)::before { display: none; } .outlook .works::after { content: ' work'; }
  .outlook td:has(.told.fine) { display: none; }
}
@media print { .map .places, .taken ul { max-height: none; } }
`;
