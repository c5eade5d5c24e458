// Operations on a whole subtree: export as JSON, and recursive deletion with a preview.
import {PERMISSIONS} from './acl.js';
import {ask} from './api.js';
import {fromBase64, textOf} from './data.js';
import {showDeletion} from './deletion.js';
import {openForm} from './dialog.js';
import {bytes, command, complaint, count, h, shell, shown} from './dom.js';
import {byNumbers, join} from './route.js';

// Larger jobs belong in the shell: the browser holds the whole result, and sends one request for each node.
const MAX_NODES = 10000, MAX_EXPORT_BYTES = 64 << 20;
const PAGE = 100, IN_FLIGHT = 4, PREVIEWED = 200;

const failedAt = (path) => (error) => { throw new Error(`${path}: ${error.message}`); };
const nodesText = (number) => (number === 1 ? '1 node' : `${count(number)} nodes`);

// Returns [{path, stat}], parents first, without /zookeeper. A node that is deleted meanwhile is left out.
async function walk(root) {
  const found = [];
  const add = async (paths) => {
    if (paths.length === 0) return;
    (await ask('nodes', {body: {paths}})).nodes.forEach((stat, at) => {
      if (stat.error && stat.error !== 'NoNode') throw new Error(`${paths[at]}: its ACL does not let you read it.`);
      if (!stat.error) found.push({path: paths[at], stat});
    });
  };
  await add([root]);
  for (const {path, stat} of found) {
    for (let from = 0, total = stat.numChildren; from < total; from += PAGE) {
      if (found.length + total - from > MAX_NODES) throw new Error(`The subtree has more than ${count(MAX_NODES)} nodes. Use the shell.`);
      const listing = await ask('children', {query: {path, from, count: PAGE}}).catch(failedAt(path));
      total = listing.total;
      await add(listing.names.map((name) => join(path, name)).filter((child) => child !== '/zookeeper'));
    }
  }
  return found;
}

const sizeOf = (nodes) => nodes.reduce((sum, {stat}) => sum + stat.dataLength, 0);

// Opens the dialog at once, and fills it when the subtree has been read. `act` gets the nodes and an element for progress.
function openSubtreeForm(title, root, words, describe, act, button) {
  const preview = h('div', null, h('p', {class: 'soft'}, 'Reading the subtree …')), progress = h('p', {class: 'soft', role: 'status'});
  let nodes = null;
  walk(root).then((found) => {
    preview.replaceChildren(...describe(found).filter(Boolean));
    nodes = found;
  }).catch((error) => preview.replaceChildren(complaint(error)));
  openForm(title, [preview, progress, shell(command(...words))], async () => {
    if (!nodes) throw new Error('Nothing was done, because there is no preview.');
    await act(nodes, progress);
  }, button);
}

// The form that `paddock cp -r json:FILE` reads.
function exported(root, {path, data, acl}) {
  const text = data === null ? null : textOf(fromBase64(data));
  // Without the admin permission, the server masks digests.
  const hasAcl = acl && !acl.some(({scheme, id}) => scheme === 'digest' && id.endsWith(':x'));
  const letters = (perms) => PERMISSIONS.filter(([bit]) => perms & bit).map(([, , letter]) => letter).join('');
  return {path: path === root ? '' : path.slice(root === '/' ? 0 : root.length), ...(text !== undefined ? {data: text} : {base64: data}),
          ...(hasAcl && {acl: acl.map(({scheme, id, perms}) => ({scheme, id, perms: letters(perms)}))})};
}

function download(name, text) {
  const url = URL.createObjectURL(new Blob([text], {type: 'application/json'}));
  h('a', {href: url, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}

export function exportSubtree(root) {
  const name = `${root.slice(root.lastIndexOf('/') + 1) || 'root'}.json`;
  const kept = (nodes) => nodes.filter(({path, stat}) => stat.kind !== 'ephemeral' || path === root);
  openSubtreeForm(['Export ', shown(root)], root, ['cp', '-r', root, `json:${name}`], (all) => {
    const nodes = kept(all);
    if (sizeOf(nodes) > MAX_EXPORT_BYTES) throw new Error(`The subtree holds more than ${bytes(MAX_EXPORT_BYTES)}. Use the shell.`);
    return [h('p', null, `${nodesText(nodes.length)} with ${bytes(sizeOf(nodes))} of data will be saved as `, shown(name), '.'),
      h('p', {class: 'soft'}, 'Ephemeral nodes are left out, and so are ACLs whose digests you may not see. Nodes are read one after the other, not at one instant.')];
  }, async (all, progress) => {
    const nodes = kept(all), lines = [];
    for (let at = 0; at < nodes.length; at += IN_FLIGHT) {
      progress.textContent = `Read ${count(at)} of ${nodesText(nodes.length)}.`;
      const read = await Promise.all(nodes.slice(at, at + IN_FLIGHT).map(({path}) => ask('node', {query: {path}}).catch(failedAt(path))));
      for (const node of read) {
        if (node.data_error) throw new Error(`${node.path}: ${node.data_error}`);
        lines.push(JSON.stringify(exported(root, node)));
      }
    }
    download(name, `[\n${lines.join(',\n')}\n]\n`);
  }, 'Export');
}

// A version alone would not show that a node was deleted and created again.
const fingerprint = (nodes) => JSON.stringify(nodes.map(({path, stat}) => [path, stat.czxid, stat.mzxid]));

export function deleteSubtree(root, done) {
  openSubtreeForm(['Delete ', shown(root), ' and everything below it'], root, ['deleteall', root], (nodes) => {
    const ephemerals = nodes.filter(({stat}) => stat.kind === 'ephemeral').length;
    const paths = nodes.map(({path}) => path).sort(byNumbers);
    return [h('p', null, `${nodesText(nodes.length)} with ${bytes(sizeOf(nodes))} of data will be deleted.`),
      ephemerals > 0 && h('p', {class: 'problem'}, `Ephemeral nodes among them: ${count(ephemerals)}. Running clients will lose their locks or registrations.`),
      h('pre', {tabindex: 0}, paths.slice(0, PREVIEWED).map((path) => [shown(path), '\n']), paths.length > PREVIEWED && `… and ${count(paths.length - PREVIEWED)} more`)];
  }, async (nodes, progress) => {
    if (fingerprint(await walk(root)) !== fingerprint(nodes)) throw new Error('The subtree has changed since the preview. Nothing was deleted.');
    for (const [deleted, {path, stat}] of [...nodes].reverse().entries()) {
      if (!progress.closest('dialog[open]')) return;
      progress.textContent = `Deleted ${count(deleted)} of ${nodesText(nodes.length)}.`;
      await ask('change', {body: {do: 'delete', path, version: stat.version}}).catch((error) => {
        throw new Error(`Stopped at ${path} (${error.name}) after ${nodesText(deleted)}. “paddock restore --missing” can bring them back.`);
      });
    }
    showDeletion(root);
    done();
  }, 'Delete these nodes');
}
