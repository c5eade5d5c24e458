// The bytes of a node as text, as JSON and in hexadecimal; and what is different between two of them.
import {bytes, h, shown} from './dom.js';
import {colored, indented, isJson} from './json.js';

const MOST_HEX = 16 << 10, MOST_TEXT = 256 << 10, MOST_CELLS = 4e6, CONTEXT = 3;

// Decodes the server's base64; null stays null.
export const fromBase64 = (text) => (text === null || text === undefined ? null : Uint8Array.from(atob(text), (c) => c.charCodeAt(0)));
export function toBase64(array) {
  let text = '';
  for (const byte of array) text += String.fromCharCode(byte);
  return btoa(text);
}

// Nothing for what is no UTF-8, or has bytes that no text has.
export function textOf(array) {
  try {
    const text = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(array ?? new Uint8Array());
    return /[\u0000-\u0008\u000e-\u001a\u001c-\u001f]/.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

// True if all line ends are CRLF, or there is none.
const hasOnlyCrlf = (text) => !/\r(?!\n)|(?<!\r)\n/.test(text);

function hexdump(array) {
  const lines = [];
  for (let at = 0; at < Math.min(array.length, MOST_HEX); at += 16) {
    const row = [...array.slice(at, at + 16)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ').padEnd(47);
    const seen = row.map((byte) => (byte > 31 && byte < 127 ? String.fromCharCode(byte) : '.')).join('');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hex}  ${seen}`);
  }
  return lines.join('\n');
}

// The forms that this data has, the best one first.
export function forms(array) {
  const text = textOf(array);
  if (text === undefined) return ['hex'];
  return isJson(text) ? ['json', 'text', 'hex'] : ['text', 'hex'];
}

export function dataView(array, form) {
  if (array === null) return h('p', {class: 'soft'}, 'No data: null.');
  if (array.length === 0) return h('p', {class: 'soft'}, 'Empty.');
  const text = form === 'hex' ? hexdump(array) : form === 'json' ? indented(textOf(array)) : textOf(array);
  const shownBytes = form === 'hex' ? Math.min(array.length, MOST_HEX) : array.length;
  const cut = text.length > MOST_TEXT || shownBytes < array.length;
  const isCrlf = text.includes('\r\n') && hasOnlyCrlf(text);
  const start = (isCrlf ? text.replaceAll('\r', '') : text).slice(0, MOST_TEXT);
  return [h('pre', {class: 'data', tabindex: 0, 'aria-label': 'Data'}, form === 'json' ? colored(start) : shown(start, true)),
          isCrlf && h('p', {class: 'label'}, 'Lines end with CRLF.'),
          cut && h('p', {class: 'soft'}, `This is the beginning of ${bytes(array.length)}.`)];
}

// The longest common subsequence of lines, as [' -+', line].
export function compare(before, after) {
  let head = 0, tail = 0;
  const shorter = Math.min(before.length, after.length);
  while (head < shorter && before[head] === after[head]) ++head;
  while (tail < shorter - head && before.at(-1 - tail) === after.at(-1 - tail)) ++tail;
  const a = before.slice(head, before.length - tail), b = after.slice(head, after.length - tail);
  const middle = [];
  if (a.length * b.length > MOST_CELLS) {
    for (const line of a) middle.push(['-', line]);
    for (const line of b) middle.push(['+', line]);
  } else {
    const width = b.length + 1, common = new Uint32Array((a.length + 1) * width);
    for (let i = a.length - 1; i >= 0; --i)
      for (let j = b.length - 1; j >= 0; --j)
        common[i * width + j] = a[i] === b[j] ? common[(i + 1) * width + j + 1] + 1
                                              : Math.max(common[(i + 1) * width + j], common[i * width + j + 1]);
    let i = 0, j = 0;
    while (i < a.length || j < b.length) {
      if (i < a.length && j < b.length && a[i] === b[j]) middle.push([' ', a[i]]), ++i, ++j;
      else if (j === b.length || (i < a.length && common[(i + 1) * width + j] >= common[i * width + j + 1])) middle.push(['-', a[i++]]);
      else middle.push(['+', b[j++]]);
    }
  }
  const same = (line) => [' ', line];
  return [...before.slice(0, head).map(same), ...middle, ...before.slice(before.length - tail).map(same)];
}

const KINDS = {'-': ['del', 'removed: '], '+': ['ins', 'added: '], ' ': ['span', '']};

// The lines that tell `before` from `after`: both are arrays of bytes, or null.
export function difference(before, after) {
  const texts = [before, after].map((array) => (array === null ? '' : textOf(array) ?? hexdump(array)));
  const pretty = texts.map((text) => indented(text) ?? text);
  // One of them alone would be full of differences that are none.
  const [old, now] = texts.every((text) => text === '' || indented(text) !== undefined) ? pretty : texts;
  if (old === now && (before === null) !== (after === null))
    return h('p', {class: 'soft'}, before === null ? 'From null to empty data.' : 'From empty data to null.');
  if (old === now) return h('p', {class: 'soft'}, texts[0] === texts[1] ? 'The same data.' : 'The same JSON, written in another way.');
  // Line ends are written out only where they can differ.
  const lineEnd = hasOnlyCrlf(old) && hasOnlyCrlf(now) ? '\r\n' : '\n';
  const split = (text) => (text === '' ? [] : text.slice(0, MOST_TEXT).split(lineEnd));
  const lines = compare(split(old), split(now));
  const near = lines.map(() => false);
  lines.forEach(([kind], at) => {
    if (kind !== ' ') near.fill(true, Math.max(0, at - CONTEXT), at + CONTEXT + 1);
  });
  const rows = [];
  lines.forEach(([kind, line], at) => {
    if (!near[at]) return near[at - 1] !== false && rows.push(h('span', {class: 'gap'}, '⋯\n'));
    const [tag, spoken] = KINDS[kind];
    rows.push(h(tag, null, h('span', {class: 'sign', 'aria-hidden': 'true'}, kind), spoken && h('span', {class: 'spoken'}, spoken), shown(line, true), '\n'));
  });
  return h('pre', {class: 'difference', tabindex: 0, 'aria-label': 'Difference'}, rows);
}
