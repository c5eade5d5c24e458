// The stream of pictures, one a second. A page that is not looked at does not keep one open.
import {parseWithIds} from './api.js';

const listeners = new Set();
const SILENCE_MS = 4500;

export const state = {picture: null, moments: [], stepMs: 10000, silentSince: null};

let source = null;
let heardAt = Date.now();
// A tab that was hidden has not listened, so the silence counts from its return.
let shownAt = 0;

const tell = () => listeners.forEach((listener) => listener(state));

function heard() {
  heardAt = Date.now();
  state.silentSince = null;
}

function open() {
  source?.close();
  source = new EventSource('console/events');
  source.addEventListener('hour', (event) => {
    heard();
    const hour = JSON.parse(event.data);
    state.moments = hour.moments;
    state.stepMs = hour.step_ms;
  });
  source.addEventListener('picture', (event) => {
    heard();
    state.picture = parseWithIds(event.data);
    const last = state.picture.last;
    if (last.at > (state.moments.at(-1)?.at ?? 0)) state.moments = [...state.moments, last].slice(-360);
    tell();
  });
}

export function start() {
  if (!document.hidden) open();
  setInterval(() => {
    if (document.hidden || Date.now() - Math.max(heardAt, shownAt) < SILENCE_MS) return;
    state.silentSince ??= heardAt;
    // After a refusal the browser does not try again by itself.
    if (source.readyState === EventSource.CLOSED) open();
    tell();
  }, 1000);
  document.addEventListener('visibilitychange', () => {
    if (document.hidden) return source?.close();
    shownAt = Date.now();
    open();
  });
}

// Told at once of what is known, and of each picture. Returns the end of it.
export function listen(listener) {
  listeners.add(listener);
  if (state.picture) listener(state);
  return () => listeners.delete(listener);
}
