// Whether somebody looks at the page, and when the user last did something.

// The server's limit, ConsoleSession::kIdleMs.
const IDLE_MS = 300000;

let activeAt = Date.now(), isReported = false;

function noteActivity() {
  activeAt = Date.now();
  isReported = false;
}
for (const type of ['pointerdown', 'click', 'keydown', 'wheel', 'hashchange']) addEventListener(type, noteActivity, {capture: true, passive: true});
document.addEventListener('visibilitychange', () => document.hidden || noteActivity());

export const isIdle = () => Date.now() - activeAt >= IDLE_MS;

// True for the first call after the user has done something.
export function takeActivity() {
  const isNew = !isReported;
  isReported = true;
  return isNew;
}

// Waits while the tab is hidden.
export async function visible() {
  while (document.hidden) await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, {once: true}));
}
