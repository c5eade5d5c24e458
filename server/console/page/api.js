// Questions to the server, with the login of this page. Name and password are in its memory only: who reloads
// the page logs in again.

let login = '';       // "user:password"; empty: nobody
let account = null;   // as the server answered the login; null: none is under way or done
const listeners = new Set();

export class Refusal extends Error {
  constructor(name, text) {
    super(text || EXPLAINED[name] || name);
    this.name = name;
  }
}
const EXPLAINED = {
  NoAuth: 'The ACL of this node does not permit this. Log in as a user who has the permission.',
  NoNode: 'There is no such node.',
  NodeExists: 'A node with this name already exists.',
  BadVersion: 'The node has changed since it was shown. Nothing was done.',
  NotEmpty: 'The node has children. Nothing was done.',
  NotReadOnly: 'This server has no quorum, and serves only reads.',
  NoChildrenForEphemerals: 'An ephemeral node cannot have children.',
  QuotaExceeded: 'The quota of this subtree does not allow it.',
  SystemError: 'The server could not do this. It may have reached a limit on disk space or memory: see Health.',
  InvalidACL: 'The ACL is invalid.',
  BadArguments: 'The path or the value is invalid.',
  MarshallingError: 'The response is too large for the console.',
};

async function send(name, {query, body, token}) {
  const words = new URLSearchParams(query ?? {}).toString();
  const response = await fetch(`console/api/${name}${words && '?' + words}`, {
    method: body === undefined ? 'GET' : 'POST', headers: {'X-Paddock-Console': token},
    body: body === undefined ? undefined : JSON.stringify(body), cache: 'no-store'});
  const answer = await response.json().catch(() => ({error: 'NoAnswer', text: `The server answered ${response.status}.`}));
  if (answer.error) throw new Refusal(answer.error, answer.text);
  return answer;
}

function enter() {
  account ??= send('login', {body: {login}, token: 'login'}).then((answer) => {
    listeners.forEach((listener) => listener(answer));
    return answer;
  }).catch((refusal) => {
    account = null;
    throw refusal;
  });
  return account;
}

// query: of a GET; body: makes it a POST. A session that has ended is followed by a new one.
export async function ask(name, {query, body} = {}) {
  const {token} = await enter();
  try {
    return await send(name, {query, body, token});
  } catch (refusal) {
    const hasEnded = refusal.name === 'LoggedOut' || (refusal.name === 'ConnectionLoss' && body?.do === undefined);
    if (!hasEnded) throw refusal;
    account = null;
    return send(name, {query, body, token: (await enter()).token});
  }
}

export async function logIn(user, password) {
  const before = account;
  login = user === '' ? '' : `${user}:${password}`;
  account = null;
  before?.then(({token}) => send('logout', {body: {}, token})).catch(() => {});
  return enter();
}
export const authorization = () => (login === '' ? 'ip' : `digest ${login}`);
export const userName = () => login.split(':', 1)[0];

// Told of each login.
export const onLogin = (listener) => listeners.add(listener);

// The session goes with the page, not minutes later.
addEventListener('pagehide', () => account?.then(({token}) => fetch('console/api/logout',
  {method: 'POST', body: '{}', headers: {'X-Paddock-Console': token}, keepalive: true})).catch(() => {}));
