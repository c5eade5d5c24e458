// The switch between the light and the dark theme, the position of the sidebar, the headings of table cells, and the copy buttons.
// Furo's page applies the stored theme.
'use strict';

document.documentElement.classList.remove('no-js');

// Debian 12's Furo does not follow the system's theme by itself.
if (document.body.dataset.theme === 'auto') {
  document.body.dataset.theme = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
}
for (const button of document.querySelectorAll('.theme-toggle')) {
  button.addEventListener('click', () => {
    document.body.dataset.theme = document.body.dataset.theme === 'dark' ? 'light' : 'dark';
    localStorage.setItem('theme', document.body.dataset.theme);
  });
}

const sidebar = document.querySelector('.sidebar-scroll');
const currentPage = sidebar.querySelector('.current-page');
if (currentPage) {
  const offset = currentPage.getBoundingClientRect().top - sidebar.getBoundingClientRect().top;
  sidebar.scrollTo({top: offset - sidebar.clientHeight / 2, behavior: 'instant'});
}

for (const cell of document.querySelectorAll('table.docutils td')) {
  cell.dataset.heading = cell.closest('table').rows[0].cells[cell.cellIndex].textContent.trim();
}

// A transcript yields only its commands, with their continuation lines, loops and here-documents.
function textToCopy(block) {
  const text = block.querySelector('pre').textContent.trimEnd();
  if (!block.closest('.highlight-console')) return text;
  const commands = text.matchAll(/^\$ (.*<<-? *['"]?(\w+)[^]*?\n\2$|.*; do\n[^]*?^done$|(?:.*\\\n)*.*)/gm);
  return [...commands].map((command) => command[1]).join('\n') || text;
}

// Browsers offer navigator.clipboard only to HTTPS, localhost and files.
async function copy(block) {
  if (navigator.clipboard) return navigator.clipboard.writeText(textToCopy(block));
  const field = Object.assign(document.createElement('textarea'), {value: textToCopy(block)});
  block.append(field);
  field.select();
  const isCopied = document.execCommand('copy');
  field.remove();
  if (!isCopied) throw new Error('the browser has refused to copy');
}

for (const block of document.querySelectorAll('article div.highlight')) {
  const button = Object.assign(document.createElement('button'), {type: 'button', className: 'copy-button', textContent: 'Copy'});
  button.addEventListener('click', async () => {
    button.textContent = await copy(block).then(() => 'Copied', () => 'Select the text to copy it');
    setTimeout(() => { button.textContent = 'Copy'; }, 2000);
  });
  block.append(button);
}
