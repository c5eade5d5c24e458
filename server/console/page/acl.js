// Edits the ACL of a node. The change applies only if the ACL still has the version that was shown.
import {askToChange} from './api.js';
import {openForm} from './dialog.js';
import {h, shown} from './dom.js';

// Bit, name, and the letter that the shell uses.
export const PERMISSIONS = [[1, 'read', 'r'], [2, 'write', 'w'], [4, 'create', 'c'], [8, 'delete', 'd'], [16, 'admin', 'a']];
const ADMIN = 16, ALL = 31;
const SCHEMES = ['world', 'auth', 'digest', 'ip', 'sasl', 'x509'];
// The base64 of 16, 20, 28, 32, 48 or 64 bytes.
const isHash = (text) => /^[A-Za-z0-9+/]+=*$/.test(text) && text.length % 4 === 0 && [22, 27, 38, 43, 64, 86].includes(text.replaceAll('=', '').length);

function warningAbout(acl) {
  if (acl.some(({scheme, id}) => scheme === 'digest' && id.includes(':') && !isHash(id.slice(id.indexOf(':') + 1)))) {
    return 'A digest id takes a hash, not the password. No login would match this entry. Log in as that user and choose the scheme “auth”.';
  }
  return acl.some(({perms}) => perms & ADMIN) ? '' : 'No entry has the admin permission. Only the super user could change this ACL again.';
}

function entryEditor({scheme, id, perms}, remove) {
  const schemes = h('select', {'aria-label': 'Scheme'},
    [...new Set([...SCHEMES, scheme])].map((name) => h('option', {selected: name === scheme}, name)));
  const name = h('input', {value: id, 'aria-label': 'Id', class: 'mono', autocomplete: 'off', spellcheck: 'false'});
  const boxes = PERMISSIONS.map(([bit]) => h('input', {type: 'checkbox', checked: (perms & bit) !== 0}));
  const element = h('li', null, schemes, name, boxes.map((box, at) => h('label', null, box, ` ${PERMISSIONS[at][1]}`)),
    h('button', {type: 'button', class: 'quiet', onclick: remove}, 'Remove'));
  const read = () => ({scheme: schemes.value, id: name.value,
                       perms: boxes.reduce((sum, box, at) => sum + (box.checked ? PERMISSIONS[at][0] : 0), 0)});
  return {element, read};
}

export function editAcl(path, node, done) {
  const entries = new Set(), list = h('ul', {class: 'acl'}), warning = h('p', {class: 'problem', role: 'status'});
  const read = () => [...entries].map((entry) => entry.read());
  const check = () => {
    warning.textContent = warningAbout(read());
  };
  const add = (given) => {
    const entry = entryEditor(given, () => {
      entries.delete(entry);
      entry.element.remove();
      check();
    });
    entries.add(entry);
    list.append(entry.element);
    check();
  };
  node.acl.forEach(add);
  for (const event of ['change', 'input']) list.addEventListener(event, check);
  openForm(['Edit the ACL of ', shown(path)], [list,
    h('p', null, h('button', {type: 'button', onclick: () => add({scheme: 'auth', id: '', perms: ALL})}, 'Add an entry')),
    h('p', {class: 'soft'}, 'The scheme “auth” stands for the user who is logged in here. A “digest” id is user:hash. The ACL does not apply to the children.'),
    warning], async () => {
    if (entries.size === 0) throw new Error('An ACL needs at least one entry.');
    await askToChange(node.stat, {do: 'set_acl', path, version: node.stat.aversion, acl: read()});
    done();
  }, 'Save the ACL');
}
