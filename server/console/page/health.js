// The first view: is the ensemble well; and if not, why, and what to do.
import {chart, spanText} from './chart.js';
import {age, bytes, clock, command, count, decimal, h, patch, shell, shown, stacked, table} from './dom.js';
import {listen} from './live.js';
import {ports} from './ports.js';
import {treeOffNote} from './tree_off.js';

const WORDS = {well: 'Healthy', warning: 'Warning', trouble: 'Critical'};

// Each finding appears once, the first as the headline. A remedy follows the last of the findings that share it.
export function findings(reasons, level, line, heading, below) {
  const advice = (at) => reasons[at] && reasons[at].advice !== reasons[at + 1]?.advice && shown(reasons[at].advice);
  return h('section', {class: `verdict ${level}`}, h('p', {class: 'word'}, WORDS[level]),
    h(heading, null, shown(line)), advice(0) && h('p', null, advice(0)),
    reasons.length > 1 && h('ul', null, reasons.slice(1).map((reason, at) =>
      h('li', {class: reason.level}, h('strong', null, shown(reason.text)), ' ', advice(at + 1)))), below);
}

function verdict({picture, silentSince}) {
  if (silentSince) {
    return h('section', {class: 'verdict trouble'}, h('p', {class: 'word'}, 'No response'),
      h('h1', null, `This server has not responded since ${clock(silentSince)}.`),
      h('p', null, 'The values below are from that time. Run ', h('code', null, 'paddock health'), ' to check the other servers.'));
  }
  // These name the missing servers and the tolerance already, and the table gives the cause for each server.
  const namesMissing = picture.reasons.some(({what}) => what === 'voters_missing' || what === 'no_quorum');
  const reasons = picture.reasons.filter(({what}, at) => at === 0 || !namesMissing || what !== 'unreachable');
  return findings(reasons, picture.level, picture.line, 'h1', !namesMissing && picture.tolerance && h('p', {class: 'soft'}, picture.tolerance));
}

function lag(server) {
  if (server.behind === null || server.behind === undefined) return '–';
  return server.behind === 0 ? 'none' : count(server.behind);
}

const meter = (label, value, max, low, high) => h('meter', {'aria-label': label, min: 0, max, low: low * max, high: high * max, optimum: 0, value});

// Health warns from 70 % of the limit, and the server refuses writes from 85 %.
function memory({memory_used: used, memory_limit: limit}) {
  if (!Number.isFinite(used)) return '–';
  return limit > 0 ? stacked([bytes(used), meter('Use of the memory limit', used, limit, 0.7, 0.85)], `of ${bytes(limit)}`) : stacked(bytes(used), 'resident, no limit');
}

function disk({disk_free: free, disk_size: size}) {
  return size > 0 ? stacked(`${bytes(free)} free`, `${Math.floor(100 * free / size)}\u202f% of ${bytes(size)}`) : '–';
}

const reach = ({history, scrub_age_ms: scrubbed}) => stacked(history ? age(history.reach_ms) : '–', Number.isFinite(scrubbed) && `scrubbed ${age(scrubbed)} ago`);

// ":2181" for a server that shares its host with another one of `all`. The client port of a stopped server may be unknown.
export function portOf(server, all) {
  if (!all.some((other) => other !== server && other.name === server.name)) return '';
  return server.client_port ? `:${server.client_port}` : server.quorum_port ? ` (quorum port ${server.quorum_port})` : '';
}

// "3.9.5-paddock-0.1.0-src-1a2b3c4d": the first is what ZooKeeper's clients are told.
function version(text) {
  const ours = /-paddock-(.+)$/.exec(text);
  const [, release, build] = /^([^-]*)-?(.*)$/.exec(ours?.[1] ?? '');
  return ours ? stacked(`Paddock ${release}`, build) : text ? `ZooKeeper ${text.split('-')[0]}` : '–';
}

function row(server, _, all) {
  const host = server.name?.includes(':') ? `[${server.name}]` : server.name;
  const name = server.name ? stacked([h('b', null, server.id), ' ', shown(host + portOf(server, all))], server.self && 'this server') : 'this server';
  // The status tells servers apart. What all of them report is in the findings above.
  const own = server.notes.filter((note) => !all.every((other) => other.notes.includes(note)));
  const notes = server.knowledge === 'asked' ? 'waiting for a response' : own.join('; ') || (server.notes.length > 0 && 'see above');
  const role = server.mode ?? (server.knowledge === 'told' ? 'not serving' : server.observer ? 'observer' : '–');
  const priority = server.leader_priority !== undefined && `priority ${server.leader_priority}`;
  return {
    key: server.id,
    mark: server.notes?.length ? 'outlier' : undefined,
    cells: [
      name, stacked(role, priority), lag(server), count(server.requests), decimal(server.average_ms, 'ms'),
      count(server.waiting), count(server.clients), count(server.nodes), memory(server), disk(server),
      reach(server), version(server.version),
      notes ? shown(notes) : h('span', {class: 'healthy'}, 'healthy')
    ]
  };
}

const COLUMNS = [{name: 'Server'}, {name: 'Role'},
                 ...['Lag', 'Requests/s', 'Latency', 'Outstanding', 'Clients', 'Nodes', 'Memory', 'Disk', 'History'].map((name) => ({name, number: true})),
                 {name: 'Version'}, {name: 'Status'}];

const WHAT = [
  ['Paddock', 'A coordination service. Distributed programs keep a small tree of data here, for leader election, locks, service discovery and configuration.'],
  ['Leader and followers', 'Every server holds the same tree. The leader orders the writes. A write is committed when a quorum of servers has it on disk.'],
  ['Lag', 'The number of transactions by which a server is behind the most recent one. A lasting lag of thousands points to a slow disk or network.'],
  ['Memory', 'The memory that counts against the limit of a server, or its resident memory if it has no limit. From 85 % of the limit, it refuses writes that add data.'],
  ['History', 'How far back the change history of a server reaches. Point-in-time reads and restores work within this period.'],
  ['Scrub', 'A background check of all files of a server, and of its data in memory. The server repairs corrupt files by itself.'],
  ['Session', 'A session represents a connected client. If the client is silent for longer than its session timeout, the session expires and its ephemeral nodes are deleted.'],
];

export function health(view) {
  const head = h('div', {'aria-live': 'polite'}, h('p', {class: 'soft'}, '…'));
  const servers = h('div');
  const hour = h('section', {class: 'hour', 'aria-label': 'The recent load of this server'});
  const explained = h('details', null, h('summary', null, 'About this page'),
    h('dl', null, WHAT.map(([term, text]) => [h('dt', null, term), h('dd', null, text)])));
  const below = h('footer', null, shell(command('health')), explained);
  const [portList, drawPorts] = ports();
  view.replaceChildren(head, treeOffNote(), servers, hour, portList, below);

  let said = '', drawn = 0;
  const draw = (state) => {
    const {picture, moments, stepMs, silentSince} = state;
    if (!picture) return;
    // A screen reader reads this out again at each touch, so only news touch it.
    const news = JSON.stringify([silentSince, picture.level, picture.reasons, picture.line, picture.tolerance]);
    if (news !== said) patch(head, verdict(state));
    said = news;
    servers.className = silentSince ? 'stale' : '';
    patch(servers, table('Servers', COLUMNS, picture.servers.map(row), {class: 'servers tiles card'}));
    drawPorts(picture);
    const newest = moments.at(-1)?.at ?? 1;
    if (newest === drawn) return;
    drawn = newest;
    const charts = [
      chart('Requests', '/s', [{name: '', key: 'requests', class: 'main'}], {moments, stepMs}),
      chart('Latency', 'ms', [{name: 'average', key: 'average_ms', class: 'main'}, {name: 'p99', key: 'slow_ms', class: 'side'}],
            {moments, stepMs})];
    hour.replaceChildren(h('h2', null, `The last ${spanText(moments)} of this server`), ...charts);
    charts.forEach((one) => one.resize());
  };
  const end = listen(draw);
  const resized = () => hour.querySelectorAll('.chart').forEach((one) => one.resize());
  addEventListener('resize', resized);
  return () => {
    end();
    removeEventListener('resize', resized);
  };
}
