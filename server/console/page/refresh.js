// Keeps the parts of a view up to date, and knows which of them are not.
import {visible} from './activity.js';
import {isFinal, Refusal} from './api.js';

const EVERY_MS = 2000;
// A part is outdated when so many periods have passed without a result.
const OUTDATED_PERIODS = 3;

const parts = new Set();

async function update(part, look, fail) {
  try {
    await look();
    Object.assign(part, {updatedAt: Date.now(), error: null});
  } catch (error) {
    if (!(error instanceof Refusal)) reportError(error);
    if (isFinal(error) || part.updatedAt === null) fail(error);
    Object.assign(part, isFinal(error) ? {updatedAt: Date.now(), error: null} : {error});
  }
}

async function repeat(part, look, fail) {
  for (await visible(); part.element.isConnected; await visible()) {
    const woken = new Promise((resolve) => { part.wake = resolve; });
    await update(part, look, fail);
    await Promise.race([woken, new Promise((resolve) => setTimeout(resolve, part.everyMs))]);
  }
  parts.delete(part);
}

// Calls `look` again and again, never twice at a time, while the page has `element` and is visible. `fail` gets a final error, and
// any error before the first result. After other errors the content stays, and outdated() reports it.
// Returns a function that starts the next call at once.
export function refresh(element, look, fail, everyMs = EVERY_MS) {
  const part = {element, everyMs, updatedAt: null, error: null, wake() {}};
  parts.add(part);
  repeat(part, look, fail);
  return () => part.wake();
}

// {updatedAt, error} of the part that has been outdated for the longest time; nothing if the view is current.
export function outdated() {
  const isOutdated = ({element, updatedAt, error, everyMs}) =>
    element.isConnected && updatedAt !== null && (error || Date.now() - updatedAt > OUTDATED_PERIODS * everyMs);
  return [...parts].filter(isOutdated).sort((a, b) => a.everyMs - b.everyMs || a.updatedAt - b.updatedAt)[0];
}

export const retryFailed = () => parts.forEach((part) => part.error && part.wake());
