// Changes: what is different is shown first, and the change is made against the version that was shown.
import {aclEditor, OPEN_ACL} from './acl.js';
import {ask, askToChange} from './api.js';
import {difference, fromBase64, textOf, toBase64} from './data.js';
import {showDeletion} from './deletion.js';
import {openForm} from './dialog.js';
import {command, h, openShell, shown} from './dom.js';
import {editor} from './editor.js';
import {join, link} from './route.js';

// The admin port accepts a body of 1 MiB, which has the data in base64.
const MAX_BYTES = 760 << 10;

const ACTIONS = {
  set(path, node, done) {
    const data = fromBase64(node.data);
    if (textOf(data) === undefined || data?.length > MAX_BYTES)
      return openForm(data.length > MAX_BYTES ? 'This data is too large for the console' : 'This data is not text', [h('p', null, 'A shell can write it from a file:'), openShell(command('set', '-f', 'FILE', '-v', String(node.stat.version), path))], async () => {}, 'Close');
    const edited = editor(data, 14);
    openForm(['Change the data of ', shown(path)], [edited.element, edited.changes], async () => {
      await askToChange(node.stat, {do: 'set', path, version: node.stat.version, data: toBase64(edited.read())});
      done();
    }, 'Save', {objection: edited.objection});
  },
  back(path, node, done) {
    openForm(['Restore the data of ', shown(path)], difference(fromBase64(node.data), fromBase64(node.target.data)), async () => {
      await askToChange(node.stat, {do: 'set', path, version: node.stat.version, data: node.target.data});
      done();
    }, 'Save');
  },
  revive(path, {target}, done) {
    const isWhole = target.acl_is_whole;
    openForm(['Create ', shown(path), ' again'], [difference(null, fromBase64(target.data)),
      !isWhole && [h('p', null, 'You may not see the digests of its ACL, so you cannot restore it. An administrator can:'), openShell(command('restore', '--missing', path))]],
      async () => {
        if (!isWhole) throw new Error('Nothing was done.');
        const mode = target.stat.kind === 'container' ? 'container' : 'persistent';
        await ask('change', {body: {do: 'create', path, data: target.data, acl: target.acl, mode}});
        done();
      }, 'Create');
  },
  create(path, node, done) {
    const name = h('input', {required: true, 'aria-label': 'Name', autocomplete: 'off', spellcheck: 'false'});
    const mode = h('select', {'aria-label': 'Kind'}, h('option', {value: 'persistent'}, 'persistent'),
      h('option', {value: 'sequential'}, 'persistent sequential'), h('option', {value: 'container'}, 'container'));
    const edited = editor(null, 5), acl = aclEditor(OPEN_ACL, {isTopLevel: path === '/', parentAcl: node.acl});
    openForm(['Add a child to ', shown(path)], [h('p', {class: 'fields'}, h('label', null, 'Name ', name), h('label', null, 'Type ', mode)),
      h('h3', null, 'Data'), edited.element, h('h3', null, 'ACL'), acl.element], async () => {
      const made = await ask('change', {body: {do: 'create', path: join(path, name.value), mode: mode.value, data: toBase64(edited.read()), acl: acl.read()}});
      location.hash = link('tree', made.path);
      done();
    }, 'Create');
  },
  delete(path, node, done) {
    openForm(['Delete ', shown(path)], difference(fromBase64(node.data), null), async () => {
      await askToChange(node.stat, {do: 'delete', path, version: node.stat.version});
      showDeletion(path);
      done();
    }, 'Delete');
  },
};

// kind: set, back (to node.target), revive (node.target, which is gone), create (below it), delete.
export const change = (kind, path, node, done) => ACTIONS[kind](path, node, done);
