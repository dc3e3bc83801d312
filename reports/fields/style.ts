/** A verdict's fields below a report's banner (`verdict-card`), and in a table's row (`in-row`). */
export const fieldStyle = `
.fields > div { display: grid; grid-template-columns: 6.2em minmax(0, 1fr); gap: 2px 14px; padding: 2px 0; }
.fields dt { color: var(--faint); font-weight: 600; }
.fields dd { grid-column: 2; max-width: 100ch; overflow-wrap: anywhere; font-weight: 400; }
.fields code.paste { width: fit-content; max-width: 100%; background: var(--ground); border: 1px solid var(--line); }
.verdict-card { background: var(--card); border-radius: 12px; box-shadow: inset 0 0 0 1px var(--line); }
.verdict-card .hero:not(:last-child) { border-radius: 12px 12px 0 0; }
.verdict-card .hero.qualified { background: var(--off); box-shadow: none; } .verdict-card .hero.qualified small { color: inherit; }
.verdict-card .headline { font-size: 23px; line-height: 1.3; font-weight: 600; }
.verdict-card .fields { padding: 8px 32px; font-size: 16px; }
.verdict-card .fields > div { padding: 10px 0; } .verdict-card .fields > div + div { border-top: 1px solid var(--hair); }
.in-row { margin: 0; } .in-row > summary { color: inherit; font-weight: 400; } .in-row > summary::marker { color: var(--accent); }
.in-row > p:not(:last-child), .in-row[open] > summary { font-weight: 600; margin-bottom: 4px; }
@media (min-width: 721px) { .plain:not(.slos, .runs) td:has(.fields) { min-width: 27rem; } }
@media (max-width: 720px) {
  .fields > div { display: block; padding: 4px 0; } .fields dt { font-size: 13px; } .fields dd + dd { margin-top: 4px; }
  .verdict-card .headline { font-size: 19px; } .verdict-card .fields { padding: 4px 16px; font-size: 15px; }
}
`;
