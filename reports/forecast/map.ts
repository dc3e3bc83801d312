import type { Forecast, ServiceForecast } from "../../runner/forecast/index.ts";
import { html, name, type Markup } from "../page/markup.ts";
import { daemonName, shortNames, worstFirst } from "./words.ts";

/** Zones, their machines and the services on them: selecting some shows what their loss takes down. */
export function mapOf(forecast: Forecast): Markup {
  const { zones, roles, places, services, mesh } = forecast;
  const short = shortNames(forecast);
  const others = places.filter(({ zone = "" }) => !zones.includes(zone));
  const groups = [
    ...zones.map((zone) => ({ title: zone, isKnown: true, own: places.filter((place) => place.zone === zone) })),
    ...(others.length > 0 ? [{ title: undefined, isKnown: zones.length === 0, own: others }] : []),
  ];
  const index = new Map(groups.flatMap(({ own }) => own).map((place, at) => [place.name, at]));
  const numbers = (names: readonly string[]): string => names.flatMap((one) => index.get(one) ?? []).join(" ");
  const missing = new Set(mesh?.missingOn);
  const daemon = mesh && daemonName(mesh);
  const withRole = (role: string): string =>
    numbers(places.flatMap((place) => (place.roles?.includes(role) ? [place.name] : [])));
  const titleOf = ({ kind, name: called, roles: own = [] }: Forecast["places"][number]): string =>
    `${kind} ${called}${own.length > 0 ? `, ${own.join(", ")}` : ""}`;
  return html`<div class="scripted-only">
<p class="sum"><b id="taken" role="status"></b> <button type="button" id="restore">restore all</button></p>
${roles.length > 0 && html`<p class="marks"><span class="faint">show machines of role</span> ${roles.map((role) => html`<button type="button" aria-pressed="false" data-at="${withRole(role)}">${name(role)}</button> `)}</p>`}
${daemon !== undefined && html`<p class="marks"><label><input type="checkbox" id="daemon-alone" data-name="${daemon}"> lose only ${name(daemon)} on the selected machines</label></p>`}
<div class="map">${groups.map(
    ({ title, isKnown, own }) => html`<div class="zone"${!isKnown && html` data-unknown=""`}>
${title === undefined ? html`<span class="faint">${isKnown ? "machines" : "zone not known"}</span>` : html`<button type="button" aria-pressed="false">${title}</button>`}
<div class="places">${own.map((place) => html`<button type="button" aria-pressed="false" title="${titleOf(place)}"${missing.has(place.name) && html` data-missing=""`}>${short(place.name)}</button>`)}</div></div>`,
  )}</div>
<div class="taken"><ul>${worstFirst(services).map(({ name: service, at, besides = [], wants, needs, unknown, withoutMesh }) => html`<li><button type="button" aria-pressed="false" data-at="${[at, ...besides].map(numbers).join()}" data-wants="${wants}" data-needs="${needs}"${unknown !== undefined && html` data-unread=""`}${withoutMesh && html` data-mesh="${useOf(withoutMesh)}"`}>${name(service)}<span class="state"></span></button></li>`)}</ul></div></div>`;
}

/** Whether a service sends through the mesh's daemon: `sends`, `apart`, `unknown`. */
function useOf({ state, cutOff }: NonNullable<ServiceForecast["withoutMesh"]>): string {
  if (cutOff || state === "weaker") return "sends";
  return state === "unknown" ? "unknown" : "apart";
}
