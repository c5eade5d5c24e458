// The services below the base path of service discovery, and the health of their instances.
import {poll} from './api.js';
import {age, command, complaint, count, h, patch, shell, shown, table} from './dom.js';
import {cached, childrenOf, dataVersion, manyChildrenOf, orElse, statOf} from './nodes.js';
import {refresh} from './refresh.js';
import {join, link} from './route.js';

const SERVICES_PER_PAGE = 50, NODES_PER_REQUEST = 200, MOST_INSTANCES = 2000;

// The name of a service in DNS, with the escapes of a zone file. Nothing if it is too long for a label.
function dnsName(name, domain) {
  const bytes = [...new TextEncoder().encode(name)];
  const escaped = (byte) => {
    const character = String.fromCharCode(byte);
    if (/[\w-]/.test(character)) return character;
    return character === '.' ? '\\.' : '\\' + String(byte).padStart(3, '0');
  };
  return bytes.length > 63 ? undefined : `${bytes.map(escaped).join('')}.service.${domain}`;
}

async function readInstances(directory) {
  const {names, total} = await manyChildrenOf(directory, MOST_INSTANCES);
  const instances = [];
  for (let from = 0; from < names.length; from += NODES_PER_REQUEST) {
    const ids = names.slice(from, from + NODES_PER_REQUEST), paths = ids.map((id) => join(directory, id));
    const versions = await Promise.all(paths.map((path) => statOf(path).then(dataVersion, orElse(null))));
    const read = await cached(['instances', directory, from], [paths, versions], () => poll('instances', {body: {paths}}));
    for (const [at, instance] of read.instances.entries()) {
      if (instance) instances.push({id: ids[at], path: paths[at], tags: [], ...instance});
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

async function serviceRow(base, domain, name) {
  const title = [h('a', {href: link('services', '', {name})}, shown(name))];
  if (domain) title.push(h('code', null, dnsName(name, domain) ?? '–'));
  const read = await readInstances(join(base, name)).catch((error) => (error.name === 'NoAuth' ? null : orEmpty({instances: []})(error)));
  if (!read) return [...title, 'not readable', '–', '–', '–'];
  const having = (health) => read.instances.filter((instance) => instance.health === health).length;
  const passing = having('passing'), critical = having('critical');
  const health = passing + critical === 0 ? 'no instances' : critical === 0 ? 'passing' : h('b', null, passing === 0 ? 'critical' : 'degraded');
  return [...title, [health, read.unread > 0 && ` (of the first ${count(MOST_INSTANCES)})`], count(passing), count(critical),
          tagList([...new Set(read.instances.flatMap(({tags}) => tags))].sort())];
}

async function serviceList(base, domain, match, from) {
  const {names, matched, total} = await childrenOf(base, {match, from, count: SERVICES_PER_PAGE}).catch(orEmpty({total: 0}));
  if (total === 0) return [soft('No services are registered.')];
  if (matched === 0) return [soft('No service matches.')];
  const rows = await Promise.all(names.map((name) => serviceRow(base, domain, name)));
  const page = (title, first) => h('a', {href: link('services', '', {match, from: first})}, title);
  const columns = [{name: 'Service'}, ...(domain ? [{name: 'DNS name'}] : []), {name: 'Health'}, {name: 'Passing', number: true},
                   {name: 'Critical', number: true}, {name: 'Tags'}];
  return [table(`${match ? `${count(matched)} of ` : ''}${count(total)} ${total === 1 ? 'service' : 'services'}`, columns, rows, {class: 'list card'}),
          h('p', {class: 'forms'}, from > 0 && page('Previous', Math.max(0, from - SERVICES_PER_PAGE)),
            from + names.length < matched && page('Next', from + names.length))];
}

function searchForm(match) {
  const search = h('input', {type: 'search', value: match, placeholder: 'Service name', 'aria-label': 'Search services'});
  return h('form', {class: 'search', onsubmit: (event) => {
    event.preventDefault();
    location.hash = link('services', '', {match: search.value.trim()});
  }}, search, h('button', {type: 'submit'}, 'Search'));
}

function dnsNote(name, domain) {
  if (!domain) return soft('This server has no DNS port.');
  const host = dnsName(name, domain);
  return host ? h('p', null, 'DNS name for A, AAAA and SRV queries: ', h('code', null, host)) : soft('This name is too long for DNS.');
}

async function instanceList(directory) {
  const {instances, unread} = await readInstances(directory).catch(orEmpty({instances: []}));
  if (instances.length === 0) return [soft('This service has no instances.')];
  const rows = instances.map(({id, path, address, health, reason, tags, created}) => [
    h('a', {href: link('tree', path)}, shown(id)), shown(address ?? '–'),
    [health === 'passing' ? health : h('b', null, health), reason ? h('span', {class: 'more'}, shown(reason)) : null], tagList(tags), age(Date.now() - created)]);
  return [table('Instances', [{name: 'Id'}, {name: 'Address'}, {name: 'Health'}, {name: 'Tags'}, {name: 'Age', number: true}], rows, {class: 'list card'}),
          ...(unread > 0 ? [soft(`There are ${count(unread)} more.`)] : [])];
}

// domain: of the DNS port; empty if it is off.
export const services = (base, domain) => (view, route) => {
  const match = route.query.get('match') ?? '';
  const name = route.query.get('name'), from = Math.max(0, Number(route.query.get('from')) || 0);
  const list = h('div', null, soft('…'));
  view.replaceChildren(h('h1', null, name ? ['Service ', shown(name)] : 'Services'),
    h('p', {class: 'soft'}, 'Instances below ', h('code', null, shown(base)), '. An instance is critical while it is disabled, as it is when a health check fails.'),
    name ? dnsNote(name, domain) : searchForm(match), list,
    shell(command('service', ...(name ? ['show', name] : ['list']), ...(base === '/services' ? [] : ['--base', base]))));
  const look = async () => patch(list, await (name ? instanceList(join(base, name)) : serviceList(base, domain, match, from)));
  refresh(list, look, (error) => patch(list, complaint(error)));
};
