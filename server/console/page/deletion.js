// After a deletion, the parent's page links to the history of the deleted node, which has the undo.
import {h, shown} from './dom.js';
import {forget, orElse, statOf} from './nodes.js';
import {join, link, parentOf} from './route.js';

export function showDeletion(path) {
  forget(['history', path, undefined]);
  location.hash = link('tree', parentOf(path), {deleted: path.slice(path.lastIndexOf('/') + 1)});
}

// `name`: the link's parameter `deleted`. Nothing once that node exists again.
export async function deletionNotice(parent, name) {
  if (!name) return null;
  const path = join(parent, name);
  if (await statOf(path).catch(orElse(null))) return null;
  return h('p', {class: 'card deleted', role: 'status'}, h('span', null, 'Deleted ', h('span', {class: 'mono'}, shown(path)), '.'), ' ',
    h('a', {href: link('tree', path, {show: 'history'})}, 'Undo the deletion …'));
}
