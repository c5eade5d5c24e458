// The services below the base path of service discovery, and the health of their instances.
import {ask} from './api.js';
import {fromBase64, textOf} from './data.js';
import {age, command, complaint, count, h, refresh, shown, table} from './dom.js';
import {join, link} from './route.js';

const SERVICES_PER_PAGE = 50, NAMES_PER_REQUEST = 500, NODES_PER_REQUEST = 200, MOST_INSTANCES = 2000;

const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);
const isPort = (value) => value === null || value === undefined || (Number.isInteger(value) && value >= 0 && value <= 65535);
const member = (object, ...names) => Object.entries(object).find(([name]) => names.includes(name.toLowerCase()))?.[1];
const tagsIn = (value) => (typeof value === 'string' ? value.split(',').map((tag) => tag.trim())
  : Array.isArray(value) ? value.filter((tag) => typeof tag !== 'object').map(String) : []);

// The rules of protocol/services/service_record.h. Returns nothing for a znode that is not an instance.
function parseInstance(data) {
  let value;
  try {
    value = JSON.parse(textOf(fromBase64(data)));
  } catch {
    return undefined;
  }
  if (!isObject(value) || ![value.name, value.id, value.address].every((text) => typeof text === 'string')) return undefined;
  if (!value.address.trim() || !isPort(value.port) || typeof (value.enabled ?? true) !== 'boolean') return undefined;
  const payload = isObject(value.payload) ? value.payload : {};
  const nested = member(payload, 'metadata', 'meta'), metadata = isObject(nested) ? nested : payload;
  const status = String(metadata.instance_status || 'UP');
  const reason = value.enabled === false ? String(value.disabledReason || 'the instance is disabled')
    : status.toUpperCase() === 'UP' ? '' : `instance_status is ${status}`;
  const tags = new Set([...tagsIn(member(payload, 'tags')), ...tagsIn(member(metadata, 'tags'))].filter(Boolean));
  const host = value.address.includes(':') && !value.address.startsWith('[') ? `[${value.address}]` : value.address;
  return {address: `${host}:${value.port || value.sslPort || 0}`, tags: [...tags], reason};
}

async function childNames(path, most) {
  const names = [];
  for (;;) {
    const page = await ask('children', {query: {path, from: names.length, count: NAMES_PER_REQUEST}});
    names.push(...page.names);
    if (page.names.length === 0 || names.length >= Math.min(most, page.total)) return {names, total: page.total};
  }
}

async function readInstances(directory) {
  const {names, total} = await childNames(directory, MOST_INSTANCES);
  const instances = [];
  for (let from = 0; from < names.length; from += NODES_PER_REQUEST) {
    const ids = names.slice(from, from + NODES_PER_REQUEST), paths = ids.map((id) => join(directory, id));
    const {nodes} = await ask('nodes', {body: {paths, data: true}});
    for (const [at, node] of nodes.entries()) {
      if (!node?.stat) continue;
      let instance = parseInstance(node.data);
      // The list holds only the beginning of a large znode.
      if (!instance && node.stat.dataLength > 4096) instance = await ask('node', {query: {path: paths[at]}}).then(({data}) => parseInstance(data), () => undefined);
      const health = !instance ? 'malformed' : instance.reason ? 'critical' : 'passing';
      instances.push({id: ids[at], path: paths[at], created: node.stat.ctime, health, tags: [], ...instance});
    }
  }
  return {instances, unread: total - names.length};
}

const tagList = (tags) => (tags.length ? shown(tags.slice(0, 20).join(', ') + (tags.length > 20 ? ', …' : '')) : '–');
const soft = (text) => h('p', {class: 'soft'}, text);
const orEmpty = (empty) => (error) => {
  if (error.name !== 'NoNode') throw error;
  return empty;
};

async function serviceRow(base, name) {
  const title = h('a', {href: link('services', '', {name})}, shown(name));
  const read = await readInstances(join(base, name)).catch((error) => (error.name === 'NoAuth' ? null : orEmpty({instances: []})(error)));
  if (!read) return [title, 'not readable', '–', '–', '–'];
  const having = (health) => read.instances.filter((instance) => instance.health === health).length;
  const passing = having('passing'), critical = having('critical');
  const health = passing + critical === 0 ? 'no instances' : critical === 0 ? 'passing' : h('b', null, passing === 0 ? 'critical' : 'degraded');
  return [title, [health, read.unread > 0 && ` (of the first ${count(MOST_INSTANCES)})`], count(passing), count(critical),
          tagList([...new Set(read.instances.flatMap(({tags}) => tags))].sort())];
}

async function serviceList(base, from) {
  const {names, total} = await ask('children', {query: {path: base, from, count: SERVICES_PER_PAGE}}).catch(orEmpty({names: [], total: 0}));
  if (total === 0) return [soft('No services are registered.')];
  const rows = [];
  for (const name of names) rows.push(await serviceRow(base, name));
  const page = (title, first) => h('a', {href: link('services', '', {from: first})}, title);
  return [table(`${count(total)} ${total === 1 ? 'service' : 'services'}`, [{name: 'Service'}, {name: 'Health'}, {name: 'Passing', number: true},
                {name: 'Critical', number: true}, {name: 'Tags'}], rows, {class: 'list'}),
          h('p', {class: 'forms'}, from > 0 && page('Previous', Math.max(0, from - SERVICES_PER_PAGE)),
            from + names.length < total && page('Next', from + names.length))];
}

async function instanceList(directory) {
  const {instances, unread} = await readInstances(directory).catch(orEmpty({instances: []}));
  if (instances.length === 0) return [soft('This service has no instances.')];
  const rows = instances.map(({id, path, address, health, reason, tags, created}) => [
    h('a', {href: link('tree', path)}, shown(id)), shown(address ?? '–'),
    [health === 'passing' ? health : h('b', null, health), reason ? h('span', {class: 'more'}, shown(reason)) : null], tagList(tags), age(Date.now() - created)]);
  return [table('Instances', [{name: 'Id'}, {name: 'Address'}, {name: 'Health'}, {name: 'Tags'}, {name: 'Age', number: true}], rows, {class: 'list'}),
          ...(unread > 0 ? [soft(`There are ${count(unread)} more.`)] : [])];
}

export const services = (base) => (view, route) => {
  const name = route.query.get('name'), from = Math.max(0, Number(route.query.get('from')) || 0);
  const list = h('div', null, soft('…'));
  view.replaceChildren(h('h1', null, name ? ['Service ', shown(name)] : 'Services'),
    h('p', {class: 'soft'}, 'Instances below ', h('code', null, shown(base)), '. An instance is critical while it is disabled, as it is when a health check fails.'),
    list, command('service', ...(name ? ['show', name] : ['list']), ...(base === '/services' ? [] : ['--base', base])));
  const look = async () => list.replaceChildren(...await (name ? instanceList(join(base, name)) : serviceList(base, from)));
  refresh(list, look, (error) => list.replaceChildren(complaint(error)));
};
