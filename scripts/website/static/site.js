// The switch between the light and the dark theme, and the position of the sidebar. Furo's page applies the stored theme.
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
