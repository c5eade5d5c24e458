// Changes: what is different is shown first, and the change is made against the version that was shown.
import {ask, askToChange} from './api.js';
import {difference, fromBase64, textOf, toBase64} from './data.js';
import {openForm} from './dialog.js';
import {command, h, quoted, shown} from './dom.js';
import {link} from './route.js';

// A text to edit, and below it what that changes.
function editor(data, label) {
  const area = h('textarea', {rows: 12, spellcheck: 'false', 'aria-label': label, dir: 'auto'});
  area.value = textOf(data) ?? '';
  const preview = h('div', {'aria-live': 'polite'});
  const read = () => new TextEncoder().encode(area.value);
  const look = () => preview.replaceChildren(difference(data, read()));
  area.addEventListener('input', look);
  look();
  return {read, element: [area, h('h3', null, 'Changes'), preview]};
}

const ACTIONS = {
  set(path, node, done) {
    const data = fromBase64(node.data);
    if (textOf(data) === undefined)
      return openForm('This data is not text', [h('p', null, 'A shell can write it from a file:'), command('set', '-f', 'FILE', '-v', String(node.stat.version), path)], async () => {}, 'Close');
    const edited = editor(data, 'Data');
    openForm(['Change the data of ', shown(path)], edited.element, async () => {
      await askToChange(node.stat, {do: 'set', path, version: node.stat.version, data: toBase64(edited.read())});
      done();
    }, 'Save');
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
      !isWhole && h('p', null, 'You may not see the digests of its ACL, so you cannot restore it. An administrator can run: ', h('code', null, `paddock restore ${quoted(path)}`))],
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
    const edited = editor(null, 'Data');
    openForm(['Add a child to ', shown(path)], [h('p', {class: 'fields'}, h('label', null, 'Name ', name), h('label', null, 'Type ', mode)),
      h('p', {class: 'soft'}, 'The node gets the ACL world:anyone. You can edit it afterwards.'), edited.element], async () => {
      const made = await ask('change', {body: {do: 'create', path: (path === '/' ? '' : path) + '/' + name.value, mode: mode.value, data: toBase64(edited.read())}});
      location.hash = link('tree', made.path);
      done();
    }, 'Create');
  },
  delete(path, node, done) {
    openForm(['Delete ', shown(path)], difference(fromBase64(node.data), null), async () => {
      await askToChange(node.stat, {do: 'delete', path, version: node.stat.version});
      location.hash = link('tree', path.slice(0, path.lastIndexOf('/')) || '/');
      done();
    }, 'Delete');
  },
};

// kind: set, back (to node.target), revive (node.target, which is gone), create (below it), delete.
export const change = (kind, path, node, done) => ACTIONS[kind](path, node, done);
