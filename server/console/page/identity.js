// Describes the users and sessions that the server reports.
import {state} from './live.js';

// The server lists an identity "super:", without a name, for each login that makes a client a super user.
export const userText = (user) => user.split(',').filter((part) => part !== 'super:').join(',') || 'super';

// "server 2 (zk2)": where a session began. Its client may have moved since. The high byte of a session id is the low byte of that
// server's id. Nothing without an ensemble, or for a visitor who sees no ids.
export function originOf(session) {
  if (!/^0x[0-9a-f]{9,16}$/.test(session)) return undefined;
  const servers = (state.picture?.servers ?? []).filter(({id, name}) => name && BigInt.asUintN(8, BigInt(id)) === BigInt(session) >> 56n);
  return servers.length > 0 ? `server ${servers.map(({id, name}) => `${id} (${name})`).join(' or ')}` : undefined;
}
