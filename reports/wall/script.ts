/**
 * Shows what the server sends, counts the seconds in between, and sends stop requests. It only inserts markup that the
 * server has escaped.
 */
export const wallScript = `'use strict';
const part = (id) => document.getElementById(id);
let clock = { runMs: null, zeroMs: null, ended: false };
let heardMs = performance.now();
let lost = false;
let stopSaid = '';
let limit = null;

function show(time) {
  const sign = time < 0 ? '\\u2212' : '';
  const whole = Math.floor(Math.abs(time) / 1000);
  const two = (value) => String(value).padStart(2, '0');
  const hours = Math.floor(whole / 3600);
  return sign + (hours > 0 ? hours + ':' + two(Math.floor(whole / 60) % 60) : Math.floor(whole / 60)) + ':' + two(whole % 60);
}

function tick() {
  if (clock.runMs === null) return;
  const nowMs = clock.runMs + (clock.ended || lost ? 0 : performance.now() - heardMs);
  const fromMs = clock.zeroMs === null ? 0 : clock.zeroMs;
  part('time').textContent = show(nowMs - fromMs);
  part('since').textContent = clock.zeroMs === null ? 'since the start' : 'since the first fault';
  for (const one of document.querySelectorAll('[data-since]')) one.textContent = show(nowMs - Number(one.dataset.since));
  part('limit').hidden = limit === null;
  if (limit === null) return;
  const leftMs = limit.atMs - nowMs;
  part('left').textContent = show(Math.abs(leftMs));
  part('limit-of').textContent = (leftMs < 0 ? 'over the limit of: ' : 'until the limit of: ') + limit.of;
  part('limit').classList.toggle('is-over', leftMs < 0);
}

function losing(why) {
  part('lost').textContent = why;
  part('lost').hidden = why === '';
}

const source = new EventSource('events');
source.addEventListener('now', (event) => {
  const state = JSON.parse(event.data);
  clock = state.clock;
  heardMs = performance.now();
  lost = false;
  losing(state.silent);
  document.title = state.phase + ': ' + state.title;
  part('title').textContent = state.title;
  part('place').textContent = state.place;
  part('word').textContent = state.phase;
  part('phase').dataset.phase = state.phase;
  part('coming').textContent = state.coming;
  part('headline').textContent = state.headline;
  part('fields').innerHTML = state.fields;
  part('figure').hidden = state.figure === null;
  part('measured').textContent = state.figure === null ? '' : state.figure.measured;
  part('of').textContent = state.figure === null ? '' : state.figure.of;
  limit = state.limit;
  part('now').innerHTML = state.now;
  // What was answered to this page stays until there is news for all.
  if (state.stopSaid !== stopSaid) part('said').textContent = stopSaid = state.stopSaid;
  part('press').disabled = state.clock.ended;
  tick();
});
source.addEventListener('picture', (event) => {
  const picture = JSON.parse(event.data);
  part('slos').innerHTML = picture.slos;
  part('charts').innerHTML = picture.charts;
});
source.addEventListener('error', () => {
  lost = true;
  losing('No connection to firedrill watch: what is shown here is old.');
});
setInterval(tick, 200);

part('stop').addEventListener('submit', async (event) => {
  event.preventDefault();
  const button = part('press');
  button.disabled = true;
  try {
    const answer = await fetch('stop', { method: 'POST', headers: { 'x-firedrill-token': part('token').value.trim() } });
    part('said').textContent = await answer.text();
  } catch {
    part('said').textContent = 'not asked: no connection to firedrill watch';
  } finally {
    button.disabled = false;
  }
});
`;
