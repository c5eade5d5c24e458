// Edits the ACL of a new or an existing node. A change applies only if the ACL still has the version that was shown.
import {askToChange} from './api.js';
import {openForm} from './dialog.js';
import {h, shown} from './dom.js';
import {state} from './live.js';
import {parentOf} from './route.js';

// Bit, name, and the letter that the shell uses.
export const PERMISSIONS = [[1, 'read', 'r'], [2, 'write', 'w'], [4, 'create', 'c'], [8, 'delete', 'd'], [16, 'admin', 'a']];
const ADMIN = 16, ALL = 31;
export const OPEN_ACL = [{scheme: 'world', id: 'anyone', perms: ALL}];
// Each scheme with an example of an id.
const SCHEMES = {world: 'anyone', auth: '', digest: 'user:hash', ip: '10.0.0.0/8', sasl: 'user', x509: 'CN=web'};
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
    [...new Set([...Object.keys(SCHEMES), scheme])].map((name) => h('option', {selected: name === scheme}, name)));
  const name = h('input', {value: id, 'aria-label': 'Id', class: 'mono', autocomplete: 'off', spellcheck: 'false'});
  schemes.addEventListener('change', () => {
    name.placeholder = SCHEMES[schemes.value] ?? '';
    if (schemes.value === 'world' && name.value === '') name.value = 'anyone';
    if (schemes.value !== 'world' && name.value === 'anyone') name.value = '';
  });
  const boxes = PERMISSIONS.map(([bit]) => h('input', {type: 'checkbox', checked: (perms & bit) !== 0}));
  const element = h('li', null, schemes, name, boxes.map((box, at) => h('label', null, box, ` ${PERMISSIONS[at][1]}`)),
    h('button', {type: 'button', class: 'quiet', onclick: remove}, 'Remove'));
  const read = () => ({scheme: schemes.value, id: name.value,
                       perms: boxes.reduce((sum, box, at) => sum + (box.checked ? PERMISSIONS[at][0] : 0), 0)});
  return {element, read};
}

const isMasked = ({scheme, id}) => scheme === 'digest' && id.endsWith(':x');

// Under isolation, the ACL of a top-level node guards its subtree.
function isolationWarning(acl, isTopLevel) {
  const isIsolated = state.picture?.servers.find((server) => server.self)?.isolation;
  return isTopLevel && isIsolated && acl.some(({scheme, perms}) => scheme === 'world' && perms !== 0)
    ? 'The entry world:anyone opens this top-level node to every application. To keep it private, name its users, such as x509 with the id CN=web.' : '';
}

// Returns the element, and read() for the entries, which throws if there is none. `parentAcl`: offered as a template.
export function aclEditor(acl, {isTopLevel, parentAcl}) {
  const entries = new Set(), list = h('ul', {class: 'acl'}), warning = h('p', {class: 'notice', role: 'status'});
  const current = () => [...entries].map((entry) => entry.read());
  const check = () => {
    warning.textContent = [isolationWarning(current(), isTopLevel), warningAbout(current())].filter(Boolean).join(' ');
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
  const replaceWith = (given) => {
    entries.clear();
    list.replaceChildren();
    given.forEach(add);
  };
  const read = () => {
    if (entries.size === 0) throw new Error('An ACL needs at least one entry.');
    return current();
  };
  replaceWith(acl);
  for (const event of ['change', 'input']) list.addEventListener(event, check);
  return {read, element: [list,
    h('p', {class: 'buttons'}, h('button', {type: 'button', onclick: () => add({scheme: 'auth', id: '', perms: ALL})}, 'Add an entry'),
      parentAcl && !parentAcl.some(isMasked) && h('button', {type: 'button', onclick: () => replaceWith(parentAcl)}, 'Copy the parent’s ACL')),
    h('p', {class: 'label'}, 'The scheme “auth” stands for the user who is logged in here. A “digest” id is user:hash. Children do not inherit an ACL.'),
    warning]};
}

export function editAcl(path, node, done) {
  const edited = aclEditor(node.acl, {isTopLevel: parentOf(path) === '/'});
  openForm(['Edit the ACL of ', shown(path)], edited.element, async () => {
    await askToChange(node.stat, {do: 'set_acl', path, version: node.stat.aversion, acl: edited.read()});
    done();
  }, 'Save the ACL');
}
