import { hash } from "node:crypto";
import { Markup } from "../page/markup.ts";

/**
 * Shows what is lost with the selected zones and machines. It counts replicas as the forecast does; what happens
 * afterwards is in the table.
 */
const text = `'use strict';
document.documentElement.classList.add('scripted');
document.addEventListener('DOMContentLoaded', () => {
  const all = (selector) => [...document.querySelectorAll(selector)];
  const places = all('.places button');
  const zones = all('.map .zone');
  const services = all('.taken li button');
  const roles = all('.marks button');
  const alone = document.getElementById('daemon-alone');
  const pressed = (button) => button.getAttribute('aria-pressed') === 'true';
  const press = (button, is) => button.setAttribute('aria-pressed', String(is));
  const said = document.getElementById('taken');

  function stateOf(service) {
    if (alone && alone.checked && !('unread' in service.dataset)) return withoutDaemon(service);
    const sets = placesOf(service).map(countedIn);
    const worst = sets.reduce((least, one) => (one.left < least.left ? one : least));
    const text = worst.left + ' of ' + service.dataset.wants;
    if ('unread' in service.dataset) return ['unknown', '?'];
    if (worst.left < Number(service.dataset.needs)) return ['down', 'down'];
    const quorum = service.dataset.quorum && services.find((one) => one.dataset.id === service.dataset.quorum);
    if (quorum && sets.some((one) => one.lost > 0) && stateOf(quorum)[0] === 'down') return ['down', 'down'];
    if (sets.some((one) => one.doubtful > 0)) return ['unknown', '?'];
    return [sets.some((one) => one.lost > 0) ? 'weaker' : 'fine', text];
  }

  // Without the daemon on their node, pods run but reach no others.
  function withoutDaemon(service) {
    const [at] = placesOf(service);
    const [needs, use] = [Number(service.dataset.needs), service.dataset.mesh];
    const left = at.filter((place) => !isLost(place) && !('missing' in place.dataset)).length;
    if (at.length < needs) return ['down', 'down'];
    if (use === 'apart' || left === at.length) return ['fine', at.length + ' of ' + service.dataset.wants];
    if (use === 'unknown') return ['unknown', '?'];
    return left < needs ? ['unknown', 'cut off'] : ['weaker', left + ' of ' + service.dataset.wants];
  }

  function isLost(place) {
    return pressed(place) || place.closest('.zone').classList.contains('is-lost');
  }

  // Each partition of a topic has its own places; all need the same number.
  function placesOf(service) {
    return service.dataset.at.split(',').map((set) => (set === '' ? [] : set.split(' ').map((index) => places[index])));
  }

  function countedIn(at) {
    const isZoneLost = zones.some((zone) => zone.classList.contains('is-lost'));
    const lost = at.filter(isLost).length;
    const doubtful = isZoneLost ? at.filter((place) => !pressed(place) && 'unknown' in place.closest('.zone').dataset).length : 0;
    return { lost, doubtful, left: at.length - lost };
  }

  function show() {
    const counts = { down: 0, weaker: 0, unknown: 0, fine: 0, 'cut off': 0 };
    const order = ['down', 'unknown', 'weaker', 'fine'];
    const list = services[0] && services[0].closest('ul');
    const rows = services.map((service) => {
      const [state, text] = stateOf(service);
      counts[text === 'cut off' ? text : state] += 1;
      const mark = service.querySelector('.state');
      mark.className = 'state ' + state;
      mark.textContent = text;
      return { row: service.parentElement, rank: order.indexOf(state) };
    });
    const names = all('.map [aria-pressed="true"]').map((button) => button.textContent);
    if (list) list.append(...rows.map((one, index) => ({ ...one, index })).sort((a, b) => a.rank - b.rank || a.index - b.index).map(({ row }) => row));
    said.textContent = names.length === 0 ? 'Nothing is lost. Select one or more zones or machines.' : 'Without ' + (alone && alone.checked ? alone.dataset.name + ' on ' : '') + names.join(', ') + ': ' + counts.down + ' down, ' + (counts['cut off'] > 0 ? counts['cut off'] + ' cut off, ' : '') + counts.weaker + ' weaker, ' + counts.fine + ' as before' + (counts.unknown > 0 ? ', ' + counts.unknown + ' not known' : '') + '.';
  }

  for (const button of all('.map button')) {
    button.addEventListener('click', () => {
      press(button, !pressed(button));
      if (button.parentElement.classList.contains('zone')) button.parentElement.classList.toggle('is-lost', pressed(button));
      show();
    });
  }
  if (alone) alone.addEventListener('change', show);
  for (const marker of [...services, ...roles]) {
    marker.addEventListener('click', () => {
      const is = !pressed(marker);
      for (const one of [...services, ...roles]) press(one, one === marker && is);
      const own = new Set(is ? placesOf(marker).flat() : []);
      for (const place of places) place.classList.toggle('has', own.has(place));
    });
  }
  document.getElementById('restore').addEventListener('click', () => {
    for (const button of all('.map button')) press(button, false);
    for (const zone of zones) zone.classList.remove('is-lost');
    show();
  });
  show();
});
`;

export const forecastScript = {
  element: new Markup(`<script>${text}</script>`),
  hash: `sha256-${hash("sha256", text, "base64")}`,
};
