// Each view has a link: #/tree/app/db?show=history. A path of the tree stands in it as it is, escaped by components.

export function parse(fragment) {
  const [path, query = ''] = fragment.replace(/^#\/?/, '').split('?', 2);
  const cut = path.indexOf('/');
  const view = cut < 0 ? path : path.slice(0, cut);
  let rest = cut < 0 ? '' : path.slice(cut);
  try {
    rest = rest.split('/').map(decodeURIComponent).join('/');
  } catch {
    // A '%' that was typed by hand stands for itself.
  }
  return {view: view || 'health', path: rest.length > 1 ? rest.replace(/\/$/, '') : '/', query: new URLSearchParams(query)};
}

export const join = (path, name) => (path === '/' ? '/' : path + '/') + name;

// The paths from the root to `path`, with both.
export const lineage = (path) => path.split('/').filter(Boolean).reduce((paths, name) => [...paths, join(paths.at(-1), name)], ['/']);

export const parentOf = (path) => lineage(path).at(-2);

// For sort(): numbers in names compare by value.
export const byNumbers = new Intl.Collator('en', {numeric: true}).compare;

export function link(view, path = '', query = {}) {
  const rest = path.split('/').map(encodeURIComponent).join('/');
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== null && value !== '');
  const words = new URLSearchParams(given).toString();
  return `#/${view}${rest}${words && '?' + words}`;
}
