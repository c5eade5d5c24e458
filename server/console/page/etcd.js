// The etcd keyspace: its size, what fills it, and the calls of this server's etcd clients.
import {fetchJson} from './api.js';
import {loginHeaders} from './commands.js';
import {bytes, complaint, count, decimal, h, patch, shown, table} from './dom.js';
import {findings} from './health.js';
import {listen} from './live.js';
import {refresh} from './refresh.js';

const EVERY_MS = 2000;
const SAMPLES = 6;  // rates cover ten seconds

const HIDDEN = {
  users: 'Key names are hidden because etcd authentication is enabled.',
  certificates: 'Key names are hidden because the etcd port requires client certificates.',
  setting: 'Key names are hidden because paddock.console.tree is off.',
  permission: 'Key names are hidden. Log in as an administrator to see them.',
};

const revision = (digits) => count(BigInt(digits));
const percent = (part, whole) => (part > 0 && part < whole / 100 ? '<\u202f1\u202f%' : `${Math.round(100 * part / whole)}\u202f%`);

function figure(name, value, note, meter) {
  return h('div', {class: meter && 'wide'}, h('dt', null, name), h('dd', {class: 'value'}, value), meter && h('dd', null, meter),
    note && h('dd', {class: 'note'}, note));
}

function size({bytes: used, quota_bytes: quota}) {
  if (quota <= 0) return figure('Size', bytes(used), 'no quota');
  return figure('Size', `${bytes(used)} of ${bytes(quota)}`, `${percent(used, quota)} of the quota, with the history`,
    h('meter', {min: 0, max: quota, low: 0.8 * quota, high: 0.95 * quota, optimum: 0, value: used, 'aria-label': 'Use of the quota'}));
}

// Null until there are two samples.
function rate(samples, counter) {
  const [first, last] = [samples[0], samples.at(-1)];
  return last.at > first.at ? 1000 * (counter(last) - counter(first)) / (last.at - first.at) : null;
}
const totalCalls = (sample) => sample.calls.reduce((sum, call) => sum + call.total, 0);

function figures(samples) {
  const now = samples.at(-1);
  const keyspace = !now.ready ? figure('Keyspace', '–', 'not loaded') : [
    figure('Revision', revision(now.revision), now.compact_revision > 0 ? `compacted to ${revision(now.compact_revision)}` : 'never compacted'),
    size(now), figure('Keys', count(now.keys)), figure('Leases', count(now.leases))];
  return h('dl', {class: 'figures card'}, keyspace,
    figure('Watchers', count(now.watchers), now.slow_watchers > 0 ? `on this server, ${count(now.slow_watchers)} slow` : 'on this server'),
    figure('Requests/s', decimal(rate(samples, totalCalls)), 'on this server'),
    figure('Watch events/s', decimal(rate(samples, (sample) => sample.events)), 'on this server'));
}

const instead = (title, text) => [h('h2', null, title), h('p', {class: 'soft'}, text)];

function prefixes({prefixes: largest, hidden, ready, scanned_bytes: total}) {
  const title = 'Largest prefixes';
  if (hidden) return instead(title, HIDDEN[hidden]);
  if (!largest) return instead(title, ready ? 'Counting the keys.' : 'The keyspace is not loaded.');
  if (largest.length === 0) return instead(title, 'There are no keys.');
  const rows = (list, depth) => list.flatMap((one) => [
    [one.prefix === '' ? h('span', {class: 'soft'}, 'keys without a prefix') : h('span', {class: `mono depth-${depth}`}, shown(one.prefix)),
     bytes(one.bytes), percent(one.bytes, total), count(one.keys), count(one.versions)], ...rows(one.children, depth + 1)]);
  return table(title, [{name: 'Prefix'}, ...['Size', 'Share', 'Keys', 'Versions'].map((name) => ({name, number: true}))],
    rows(largest, 0), {class: 'list prefixes'});
}

function calls(samples) {
  const title = 'Requests on this server';
  const all = samples.at(-1).calls.slice().sort((a, b) => b.total - a.total);
  if (all.length === 0) return instead(title, 'There have been none since the server started.');
  const rateOf = (method, field) => decimal(rate(samples, (sample) => sample.calls.find((call) => call.method === method)?.[field] ?? 0));
  return table(title, [{name: 'Method'}, ...['Requests/s', 'Errors/s', 'Since the start'].map((name) => ({name, number: true}))],
    all.map(({method, total}) => [method, rateOf(method, 'total'), rateOf(method, 'failed'), count(total)]), {class: 'list calls'});
}

export function etcd(view) {
  const head = h('div', {'aria-live': 'polite'}), body = h('div', null, h('p', {class: 'soft'}, '…'));
  view.replaceChildren(h('h1', null, 'etcd'), head, body);

  let samples = [];
  async function look() {
    const now = await fetchJson('console/etcd', {headers: loginHeaders()}), last = samples.at(-1);
    // A restart resets the counters.
    const continues = last && totalCalls(now) >= totalCalls(last) && now.events >= last.events && now.at - last.at < SAMPLES * EVERY_MS;
    samples = [...(continues ? samples : []), now].slice(-SAMPLES);
    patch(body, figures(samples), h('div', {class: 'pairs'}, [prefixes(now), calls(samples)].map((content) => h('section', {class: 'card'}, content))));
  }
  refresh(body, look, (error) => patch(body, complaint(error)), EVERY_MS);

  let said = '[]';
  return listen(({picture}) => {
    const reasons = picture?.reasons.filter(({what}) => what.startsWith('etcd_') || what === 'memory_limit') ?? [];
    if (JSON.stringify(reasons) === said) return;
    said = JSON.stringify(reasons);
    head.replaceChildren(...(reasons.length > 0 ? [findings(reasons, reasons[0].level, reasons[0].text, 'h2')] : []));
  });
}
