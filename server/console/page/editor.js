// Edits a value as text, and shows what that changes. It colors JSON, and keeps the value's line ends.
import {compare, difference, textOf} from './data.js';
import {h, patch, shown} from './dom.js';
import {beginsAsJson, colored, indented, isJson, syntaxError} from './json.js';

// Colors need a second layout of the whole text at each key press.
const MAX_COLORED_CHARACTERS = 32 << 10;
const LINE_END = /\r\n|\r|\n/g;

// A text area turns every line end into LF. This gives a line of `edited` the end that it, or the line that it replaces, had in
// `original`. An added line ends as the one before it.
function withLineEnds(original, edited) {
  if (!original.includes('\r')) return edited;
  const ends = original.match(LINE_END);
  if (ends.every((end) => end === ends[0])) return edited.replaceAll('\n', ends[0]);
  const parts = [];
  let next = 0, replaced = [], used = 0, end = ends[0];
  for (const [kind, line] of compare(original.split(LINE_END), edited.split('\n'))) {
    if (kind === '-') {
      replaced.push(ends[next++]);
      continue;
    }
    end = (kind === '+' ? replaced[used++] : ends[next++]) ?? end;
    if (kind === ' ' || used >= replaced.length) [replaced, used] = [[], 0];
    // CR and LF around an empty line would become one line end.
    parts.push(line, line === '' && end === '\n' && parts.at(-1) === '\r' ? '\r' : end);
  }
  return parts.slice(0, -1).join('');
}

// `data`: bytes that are text, or null. Returns the `element`, its `changes`, read() for the new bytes, and objection(), which
// says why they should not be saved, if there is a reason.
export function editor(data, rows) {
  const original = textOf(data) ?? '', wasJson = isJson(original);
  const area = h('textarea', {rows, spellcheck: 'false', 'aria-label': 'Data', dir: 'auto', value: original});
  // The colors lie behind the text area, whose own text is then transparent.
  const colors = h('pre', {inert: true, 'aria-hidden': 'true', dir: 'auto'}), box = h('div', {class: 'editor'}, colors, area);
  const validity = h('span'), preview = h('div', {'aria-live': 'polite'});
  const indent = h('button', {type: 'button', class: 'quiet', onclick: indentText}, 'Indent');
  const read = () => new TextEncoder().encode(withLineEnds(original, area.value));
  const objection = () => (wasJson && syntaxError(area.value) ? 'The value was valid JSON, and no longer is. Programs that read it may fail.' : '');
  const followScroll = () => { colors.scrollTop = area.scrollTop; };

  function draw() {
    const text = area.value, isMeantAsJson = wasJson || beginsAsJson(text), error = isMeantAsJson && syntaxError(text);
    // An INI file begins with a bracket too.
    const showsJson = wasJson || (isMeantAsJson && (!error || /^\s*\{/.test(text)));
    const hasColors = showsJson && text.length <= MAX_COLORED_CHARACTERS;
    box.classList.toggle('colored', hasColors);
    patch(colors, hasColors && [colored(text, (part) => part), '\n']);
    followScroll();
    validity.className = error ? 'notice' : 'soft';
    patch(validity, showsJson && (error ? ['Not valid JSON: ', shown(error)] : 'Valid JSON'));
    indent.hidden = !beginsAsJson(text) || Boolean(error);
    preview.replaceChildren(difference(data, read()));
  }
  function indentText() {
    const text = area.value;
    area.value = (text.startsWith('\ufeff') ? '\ufeff' : '') + indented(text) + (text.endsWith('\n') ? '\n' : '');
    area.setSelectionRange(0, 0);
    area.focus();
    area.dispatchEvent(new Event('input', {bubbles: true}));
  }

  area.addEventListener('input', draw);
  area.addEventListener('scroll', followScroll);
  draw();
  return {read, objection, element: [box, h('p', {class: 'validity'}, validity, indent)], changes: [h('h3', null, 'Changes'), preview]};
}
