// The page: which view the link names, and what is true of all of them.
import {account} from './account.js';
import {visible} from './activity.js';
import {fetchJson, readSignal, Refusal} from './api.js';
import {setCommandUrl} from './commands.js';
import {clock, h, nameText, patch, setServer, shown} from './dom.js';
import {etcd} from './etcd.js';
import {events} from './events.js';
import {health, portOf} from './health.js';
import * as live from './live.js';
import {known, load} from './load.js';
import {locks} from './locks.js';
import {outdated, retryFailed} from './refresh.js';
import {link, parse} from './route.js';
import {services} from './services.js';
import {sessions} from './sessions.js';
import {tree} from './tree.js';
import {setTreeOff, TREE_VIEWS, treeOff} from './tree_off.js';

const RETRY_MS = 3000, SETUP_TIMEOUT_MS = 20000;

// What the server offers. A restart can change both.
let setup = null, has = {};
// name: [its title, what shows it: (element, route) -> what to call when it is left].
let views = {};
const view = document.getElementById('view');
let leave = null, viewShown = '';

const nameOf = (route) => (Object.hasOwn(views, route.view) ? route.view : TREE_VIEWS.includes(route.view) ? 'off' : 'health');

function drawViews(current) {
  const names = Object.entries(views);
  document.getElementById('views').replaceChildren(h('span', {class: 'brand'}, 'Paddock'), ...(names.length < 2 ? [] : names.map(
    ([name, [title]]) => h('a', {href: link(name), 'aria-current': name === current && 'page'}, title))));
}

// Drawing the view anew removes the pressed button. Its successor gets the focus, or else the content.
function keepFocus(pressed) {
  const same = pressed && [...view.querySelectorAll('a, button')].find((one) => one.textContent === pressed);
  (same || view).focus({preventScroll: true});
}

function show() {
  const route = parse(location.hash);
  const pressed = view.contains(document.activeElement) && document.activeElement.textContent;
  const name = nameOf(route);
  const [title, open] = views[name] ?? ['Views that are off', treeOff];
  leave?.();
  document.title = `${name === 'tree' ? `${nameText(route.path)} – ` : ''}${title} – Paddock on ${location.hostname}`;
  drawViews(name);
  leave = open(view, route);
  const place = name + route.path, isNew = viewShown !== place;
  if (viewShown && !view.contains(document.activeElement)) keepFocus(!isNew && pressed);
  if (viewShown && isNew) scrollTo(0, 0);
  viewShown = place;
}

// "Server 2 on zk2, follower · Ensemble of 3, 5f3a91c2"
function drawPlace(host, picture) {
  const self = picture?.servers.find((server) => server.self), place = document.getElementById('place');
  const server = self?.name ? `Server ${self.id} on ${host}${portOf(self, picture.servers)}, ${self.mode ?? 'not serving'}` : host;
  const ensemble = !self ? '' : self.name ? `Ensemble of ${picture.servers.length}` : 'Standalone';
  const text = [server, ensemble + (picture?.cluster ? `, id ${picture.cluster.slice(0, 8)}` : '')].filter(Boolean).join(' · ');
  if (place.textContent !== text) place.replaceChildren(shown(text));
}

// A server without a quorum still answers from its own copy of the data, which no longer follows the ensemble.
function detachedText() {
  const mode = live.state.picture?.servers.find((server) => server.self)?.mode;
  const showsData = ['tree', 'locks', 'services', 'etcd'].includes(nameOf(parse(location.hash)));
  if (!showsData || (mode !== 'read-only' && mode !== null)) return '';
  return `This view may be outdated, because this server ${mode ? 'has no quorum' : 'is not serving'}. See Health, or use another server.`;
}

function outdatedText() {
  const {silentSince} = live.state, part = outdated();
  // The first view says so itself.
  if (silentSince && nameOf(parse(location.hash)) === 'health') return '';
  if (!part) return silentSince ? `No response from this server since ${clock(silentSince)}. Trying again.` : detachedText();
  const cause = part.error?.message ?? 'The server is slow to respond.';
  return `This view is outdated: it was last updated at ${clock(part.updatedAt)}. ${cause[0].toUpperCase()}${cause.slice(1).replace(/\.?$/, '.')}`;
}

function drawFreshness() {
  const text = outdatedText(), isLive = !text && !live.state.silentSince, isPaused = outdated()?.error?.name === 'Idle';
  patch(document.getElementById('connection'), text && h('p', null, shown(text), ' ',
    isPaused && h('button', {type: 'button', onclick: retryFailed}, 'Resume')));
  patch(document.getElementById('freshness'), h('span', {class: isLive ? 'well' : 'warning'}, isLive ? 'Live' : isPaused ? 'Paused' : 'Outdated'));
}

// Nothing that was read with the previous login stays.
function showAfterLogin() {
  view.replaceChildren();
  show();
}

function listViews() {
  views = {
    health: ['Health', health],
    ...(setup.tree && {tree: ['Tree', tree], locks: ['Locks', locks], services: ['Services', services(setup.services, setup.dns_domain)],
                       sessions: ['Sessions', sessions]}),
    ...(setup.etcd && {etcd: ['etcd', etcd]}),
    ...(has.load && {load: ['Load', load(has)]}),
    ...(has.events && {events: ['Events', events]}),
  };
}

const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other);

function applySetup(given) {
  if (isSame(given, setup)) return;
  const isFirst = setup === null;
  setup = given;
  // A TLS-only server needs the files of a profile, which -s would disable. Elsewhere, -s keeps a copied command from reaching another ensemble.
  setServer(setup.client_port > 0 ? ['-s', `${location.hostname}:${setup.client_port}`] : []);
  setCommandUrl(setup.commands);
  setTreeOff(!setup.tree);
  account(document.getElementById('account'), setup.tree, showAfterLogin);
  listViews();
  drawPlace(setup.host, live.state.picture);
  if (isFirst) start();
  show();
}

function applyCommands(given) {
  if (isSame(given, has)) return;
  const before = nameOf(parse(location.hash));
  has = given;
  listViews();
  const name = nameOf(parse(location.hash));
  name === before ? drawViews(name) : show();
}

let lastAttempt = 0;

// Asks until the server responds, or a later call takes over. A reload instead would end on the browser's error page.
async function configure() {
  const attempt = ++lastAttempt;
  for (await visible(); attempt === lastAttempt; await visible()) {
    try {
      applySetup(await fetchJson('console/setup', {signal: readSignal(SETUP_TIMEOUT_MS)}));
      await visible();
      return applyCommands(await known());
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (!setup) patch(view, h('h1', null, 'This server does not respond.'), h('p', null, 'The console tries again automatically.'));
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

function start() {
  document.getElementById('skip').addEventListener('click', () => view.focus());
  addEventListener('hashchange', show);
  live.listen(({picture}) => drawPlace(setup.host, picture));
  drawFreshness();
  setInterval(drawFreshness, 500);
  live.start(configure);
}

configure();
