// Ranks the manual's sections for the query in the address, with BM25 over their headings and text.
// search_data.py writes SECTIONS. Stemmer and stopwords are Sphinx's.
/* global SECTIONS, Stemmer, stopwords */
'use strict';

const MAX_PAGES = 30;
const MAX_SECTIONS_PER_PAGE = 3;
const EXCERPT_LENGTH = 220;
// What a match adds in the section's heading or its name in the index, and in the page's title. The text adds less than 2.2.
const NAME_SCORE = 3;
const TITLE_SCORE = 0.7;
const WORD = /\d+(?:\.\d+)+|[\p{L}\p{N}]+/gu;
const IGNORED = new Set([...stopwords, 'an', 'can', 'do', 'how', 'i', 'my', 'what']);
IGNORED.delete('no');
IGNORED.delete('not');
// Words that the stemmer does not join with the manual's term.
const SYNONYMS = new Map(Object.entries({
  added: 'add', adding: 'add', admin: 'administrator', cert: 'certificate', certs: 'certificate', cluster: 'ensemble', config: 'configuration',
  decommission: 'remove', k8s: 'kubernetes', lost: 'loss', recover: 'recovery', rotate: 'renew', rotation: 'renew', ssl: 'tls',
}));

const stemmer = new Stemmer();
const stems = new Map();

// Release 0.6.0 is also found as 0.6.
function stem(word) {
  if (!stems.has(word)) stems.set(word, stemmer.stemWord(SYNONYMS.get(word) ?? word.replace(/^(\d+\.\d+)\.0$/, '$1')));
  return stems.get(word);
}

function wordsOf(text) {
  return text.toLowerCase().replace(/rollback|downgrade/g, 'roll back').match(WORD) ?? [];
}

function significantStems(text) {
  const words = wordsOf(text);
  const significant = words.filter((word) => !IGNORED.has(word));
  return [...new Set((significant.length > 0 ? significant : words).map(stem))];
}

const indexed = SECTIONS.map((section) => ({
  ...section, body: wordsOf(section.text).map(stem), titleStems: significantStems(section.title),
  names: [section.heading, section.label].map(significantStems),
}));
const averageLength = indexed.reduce((sum, section) => sum + section.body.length, 0) / indexed.length;
const known = new Set(stems.values());

// Returns the sections that match, the best first, and the stems that have matched.
function search(query) {
  const sections = indexed.map((section) => ({...section, score: 0, matches: 0}));
  const terms = significantStems(query);
  const matched = new Set();
  for (const term of terms) {
    // A word that the manual lacks may be the beginning of a longer one, such as a configuration key.
    const forms = new Set(known.has(term) ? [term] : [...known].filter((word) => term.length > 2 && word.startsWith(term)));
    forms.forEach((form) => matched.add(form));
    const count = (words) => words.filter((word) => forms.has(word)).length;
    const hits = sections.map((section) => {
      const frequency = count(section.body);
      const inText = 2.2 * frequency / (frequency + 1.2 * (0.5 + 0.5 * section.body.length / averageLength));
      const inName = Math.max(...section.names.map((name) => count(name) && 0.6 + 0.4 / name.length));
      return [section, inText + NAME_SCORE * inName + TITLE_SCORE * count(section.titleStems)];
    }).filter(([, score]) => score > 0);
    for (const [section, score] of hits) {
      section.score += score * Math.log(1 + sections.length / hits.length);
      section.matches += 1;
    }
  }
  const phrase = query.trim().toLowerCase();
  // Whoever types an identifier, such as slow_sync or followerCommit, wants its definition. A plain word may also name a task.
  const name = phrase.replace(/\(\)$/, '');
  const isIdentifier = /[_.=]|[a-z][A-Z]/.test(query);
  const defines = (defined) => defined === name || (isIdentifier && (defined.endsWith(`.${name}`) || defined === `event=${name}`));
  const found = sections.filter((section) => section.matches > 0 && section.matches >= terms.length / 2);
  for (const section of found) {
    section.score *= section.weight * (section.matches / terms.length) ** 2;
    if (`${section.heading}\n${section.label}\n${section.text}`.toLowerCase().includes(phrase)) section.score *= 1.5;
    // The index names the section that does a task; other sections may have a similar heading.
    if (terms.every((term) => section.names[1].includes(term))) section.score *= 1.5;
    if (section.defines.some(defines)) section.score *= isIdentifier ? 20 : 3;
  }
  return [found.sort((a, b) => b.score - a.score), matched];
}

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

function excerpt(text, query, matched) {
  const hitsIn = (part) => [...part.matchAll(WORD)].filter((word) => matched.has(stem(word[0].toLowerCase())));
  const phraseAt = text.toLowerCase().indexOf(query.trim().toLowerCase());
  const firstHit = phraseAt >= 0 ? phraseAt : hitsIn(text)[0]?.index ?? 0;
  const start = firstHit < 100 ? 0 : text.lastIndexOf(' ', firstHit - 60) + 1;
  const end = text.indexOf(' ', start + EXCERPT_LENGTH);
  const part = (start > 0 ? '… ' : '') + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
  const paragraph = element('p');
  let shown = 0;
  for (const hit of hitsIn(part)) {
    paragraph.append(part.slice(shown, hit.index), element('mark', {}, hit[0]));
    shown = hit.index + hit[0].length;
  }
  paragraph.append(part.slice(shown));
  return paragraph;
}

function show(query) {
  const [sections, matched] = search(query);
  const list = document.querySelector('#search-results');
  list.replaceChildren();
  const pages = new Map();
  for (const section of sections) {
    const page = section.address.split('#')[0];
    pages.set(page, [...pages.get(page) ?? [], section]);
  }
  for (const [page, [best, ...others]] of [...pages].slice(0, MAX_PAGES)) {
    const name = best.address === page ? best.title : `${best.title} › ${best.heading}`;
    const item = element('li', {}, element('a', {href: best.address}, name), excerpt(best.text, query, matched));
    const further = others.filter((section) => section.score > best.score / 2).slice(0, MAX_SECTIONS_PER_PAGE - 1);
    item.append(element('p', {className: 'further'}, ...further.map((section) => element('a', {href: section.address}, section.heading))));
    list.append(item);
  }
  const count = pages.size > MAX_PAGES ? `The best ${MAX_PAGES} of ${pages.size} pages` : `${pages.size} page${pages.size > 1 ? 's' : ''}`;
  document.querySelector('#search-status').textContent = pages.size > 0 ? `${count} for "${query}"`
    : `No page matches "${query}". Try fewer or other words.`;
}

const query = new URLSearchParams(location.search).get('q') ?? '';
for (const input of document.querySelectorAll('input[name=q]')) input.value = query;
if (query.trim()) show(query);
