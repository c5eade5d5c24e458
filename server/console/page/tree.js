// The tree: a node, its children a page at a time, its data, its stat and ACL, and its history.
import {editAcl, PERMISSIONS} from './acl.js';
import {ask} from './api.js';
import {change} from './change.js';
import {dataView, forms, fromBase64, textOf} from './data.js';
import {bytes, command, complaint, count, h, moment, shown, table} from './dom.js';
import {etcdNotice, history, isEtcdPath} from './history.js';
import {recipe} from './recipes.js';
import {join, link} from './route.js';
import {deleteSubtree, exportSubtree} from './subtree.js';

const PAGE = 100;
const TABS = {data: 'Data', stat: 'Stat and ACL', history: 'History'};
const KINDS = {
  persistent: 'exists until it is deleted',
  ephemeral: 'is deleted when its session ends',
  container: 'is deleted after its last child',
  ttl: 'is deleted when its TTL has expired and it has no children',
};

function crumbs(path) {
  const names = path === '/' ? [] : path.slice(1).split('/');
  const steps = names.map((name, at) => [at > 0 && h('span', {class: 'soft'}, '/'), at === names.length - 1
    ? h('b', null, shown(name)) : h('a', {href: link('tree', '/' + names.slice(0, at + 1).join('/'))}, shown(name))]);
  return h('h1', {class: 'path'}, h('a', {href: link('tree', '/'), 'aria-label': 'The root', class: 'root'}, '/'), steps);
}

// --- Children

function pager({matched, from}, path, query) {
  if (matched <= PAGE) return null;
  const to = (first) => link('tree', path, {...query, from: first || undefined});
  const last = Math.floor((matched - 1) / PAGE) * PAGE;
  const step = (text, first, open) => (open ? h('a', {href: to(first)}, text) : h('span', {class: 'soft'}, text));
  return h('nav', {class: 'pager', 'aria-label': 'Pages of children'}, step('First', 0, from > 0), step('Previous', Math.max(0, from - PAGE), from > 0),
    h('span', null, `${count(from + 1)}–${count(Math.min(from + PAGE, matched))}`), step('Next', from + PAGE, from + PAGE < matched), step('Last', last, from < last));
}

async function children(path, route, isCurrent, above) {
  const query = Object.fromEntries(route.query);
  const from = Number(query.from ?? 0), match = query.match ?? '';
  const listing = await ask('children', {query: {path, from, match, count: PAGE}});
  const search = h('input', {type: 'search', value: match, 'aria-label': 'Search the names of the children', placeholder: 'Search names'});
  const form = h('form', {class: 'search', onsubmit: (event) => {
    event.preventDefault();
    location.hash = link('tree', path, {...query, match: search.value, from: undefined});
  }}, search, h('button', {type: 'submit'}, 'Search'));
  const names = listing.names;
  const list = names.length === 0 ? h('p', {class: 'soft'}, match ? 'No name matches.' : 'It has no children.') : h('ul', {class: 'children'},
    names.map((name) => h('li', null, h('a', {href: link('tree', join(path, name))}, shown(name)), h('span', {class: 'more'}))));
  // The names are there at once; what they are follows.
  if (names.length > 0) {
    ask('nodes', {body: {paths: names.map((name) => join(path, name))}}).then(({nodes}) => nodes.forEach((stat, at) => {
      const told = !stat.error ? [stat.numChildren > 0 && `${count(stat.numChildren)} below`, stat.dataLength > 0 && bytes(stat.dataLength),
                           stat.kind !== 'persistent' && stat.kind].filter(Boolean).join(', ') : stat.error === 'NoNode' ? 'gone' : 'not readable';
      list.children[at].lastChild.textContent = told;
    })).catch(() => {});
  }
  const total = match ? `${count(listing.matched)} of ${count(listing.total)} children` : listing.total === 1 ? '1 child' : `${count(listing.total)} children`;
  const section = h('section', {class: 'below', 'aria-label': 'Children'}, h('h2', null, total), listing.total > 10 || match ? form : null,
    list, pager(listing, path, query), command('ls', path));
  if (!match && from === 0) recipe(path, names, listing.total).then((known) => known && isCurrent() && above.replaceChildren(known)).catch(() => {});
  return section;
}

// --- The node itself

function dataTab(node, path, query) {
  if (node.data_error === 'NoAuth' && isEtcdPath(path)) return etcdNotice(path);
  if (node.data_error) return h('p', null, node.data_error === 'NoAuth' ? 'The ACL of this node does not let you read its data.' : node.data_error);
  const data = fromBase64(node.data);
  const possible = forms(data);
  const form = possible.includes(query.as) ? query.as : possible[0];
  const names = {text: 'Text', json: 'JSON', hex: 'Hexadecimal'};
  return [data?.length ? h('p', {class: 'forms'}, possible.map((one) => (one === form ? h('b', null, names[one])
    : h('a', {href: link('tree', path, {...query, as: one})}, names[one])))) : null, dataView(data, form),
    command('get', ...(form === 'hex' ? ['-x'] : []), path)];
}

const rights = (perms) => (perms === 31 ? 'all' : PERMISSIONS.filter(([bit]) => perms & bit).map(([, word]) => word).join(', ') || 'none');

// "count=5,bytes=-1=;byteHardLimit=100;countHardLimit=5"
function quotaOf(text) {
  const values = Object.fromEntries([...text.matchAll(/(\w+)=(-?\d+)/g)].map(([, key, value]) => [key, Number(value)]));
  return {nodes: values.countHardLimit > 0 ? values.countHardLimit : values.count, bytes: values.byteHardLimit > 0 ? values.byteHardLimit : values.bytes};
}

async function quota(path) {
  const below = join('/zookeeper/quota' + (path === '/' ? '' : path), '');
  const {nodes} = await ask('nodes', {body: {paths: [below + 'zookeeper_limits', below + 'zookeeper_stats'], data: true}});
  if (!nodes[0].stat || !nodes[1].stat) return 'none';
  const [limit, used] = nodes.map((node) => quotaOf(textOf(fromBase64(node.data)) ?? ''));
  const part = (have, most, form) => `${form(have)} of ${most > 0 ? form(most) : 'any number'}`;
  return `${part(used.nodes, limit.nodes, count)} nodes, ${part(used.bytes, limit.bytes, bytes)}`;
}

async function statTab(node, path) {
  const {stat} = node;
  const rows = [['Kind', `${stat.kind}: ${KINDS[stat.kind]}`], stat.session && ['Session', shown(stat.session)],
    ['Created', [moment(stat.ctime), h('span', {class: 'more mono'}, stat.czxid)]], ['Modified', [moment(stat.mtime), h('span', {class: 'more mono'}, stat.mzxid)]],
    ['Version', `data ${stat.version}, children ${stat.cversion}, ACL ${stat.aversion}`], ['Size', bytes(stat.dataLength)],
    ['Children', count(stat.numChildren)], ['Quota', await quota(path).catch(() => 'not readable')]].filter(Boolean);
  const acl = node.acl ? table('ACL', [{name: 'Identity'}, {name: 'Permissions'}], node.acl.map((entry) => [
    shown(`${entry.scheme}:${entry.id}`), rights(entry.perms)])) : h('p', null, 'You may not read this ACL.');
  return [h('dl', {class: 'facts'}, rows.map(([name, value]) => [h('dt', null, name), h('dd', null, value)])), acl, command('get', '-s', path), command('getAcl', path)];
}

export function tree(view, route) {
  let current = true;
  const isCurrent = () => current;
  const {path} = route, query = Object.fromEntries(route.query);
  const tab = query.show in TABS ? query.show : 'data';
  const tabs = h('nav', {class: 'tabs', 'aria-label': 'About this node'}, Object.entries(TABS).map(([name, title]) =>
    h('a', {href: link('tree', path, {...query, show: name === 'data' ? undefined : name}), 'aria-current': name === tab && 'true'}, title)));
  const actions = h('p', {class: 'actions'}), about = h('div', null, h('p', {class: 'soft'}, '…')), above = h('div'), below = h('div');
  view.replaceChildren(crumbs(path), above, h('div', {class: 'halves'}, h('section', {'aria-label': 'The node'}, tabs, about, actions), below));
  const problem = (place) => (error) => isCurrent() && place.replaceChildren(complaint(error));
  const again = () => isCurrent() && dispatchEvent(new Event('hashchange'));

  ask('node', {query: {path}}).then(async (node) => {
    const content = tab === 'history' ? await history(node, path, query, again) : tab === 'stat' ? await statTab(node, path) : dataTab(node, path, query);
    if (!isCurrent()) return;
    about.replaceChildren(...[content].flat(Infinity).filter(Boolean));
    const action = (text, onclick) => h('button', {type: 'button', onclick}, text);
    const button = (text, kind) => action(text, () => change(kind, path, node, again));
    const isDeletable = path !== '/' && !`${path}/`.startsWith('/zookeeper/');
    actions.replaceChildren(...[!node.data_error && button('Change data', 'set'), node.stat.kind !== 'ephemeral' && button('Add a child', 'create'),
      node.acl && action('Edit the ACL', () => editAcl(path, node, again)), !node.data_error && action('Export', () => exportSubtree(path)),
      isDeletable && (node.stat.numChildren === 0 ? button('Delete', 'delete') : action('Delete recursively', () => deleteSubtree(path, again)))].filter(Boolean));
  }).catch(async (error) => {
    if (isEtcdPath(path) && ['NoNode', 'NoAuth'].includes(error.name)) return isCurrent() && about.replaceChildren(...etcdNotice(path));
    if (error.name !== 'NoNode') return problem(about)(error);
    // A deleted node has a past, and can come back.
    const past = await history(null, path, query, again).catch(() => null);
    if (isCurrent()) about.replaceChildren(...[h('p', {role: 'alert'}, 'This node does not exist.'), past].flat(Infinity).filter(Boolean));
  });
  children(path, route, isCurrent, above).then((section) => isCurrent() && below.replaceChildren(section))
    .catch((error) => error.name !== 'NoNode' && error.name !== 'NoAuth' && problem(below)(error));
  return () => { current = false; };
}
