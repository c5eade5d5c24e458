// The ports of this server, with what protects each and when its certificates expire.
import {age, count, h, patch, shown, table} from './dom.js';

const COLUMNS = [{name: 'Port'}, {name: 'Address'}, {name: 'TLS'}, {name: 'Authentication'}, {name: 'Certificates'},
                 {name: 'Limits'}, {name: 'Requests', number: true}, {name: 'Status'}];

function certificate({store, subject, seconds_left: left}) {
  return h('div', {title: store}, shown(subject), h('span', {class: 'more'}, left < 0 ? 'expired' : `${age(left * 1000)} left`));
}

function row(port) {
  const limits = port.limits.split(', ').map((limit) => h('div', {class: 'label'}, shown(limit)));
  return {mark: port.up ? undefined : 'outlier',
          cells: [h('span', {title: port.setting}, shown(port.name)), shown(port.address), shown(port.tls), shown(port.access),
                  port.certificates.length > 0 ? port.certificates.map(certificate) : '–', limits, count(port.requests),
                  port.up ? 'up' : 'not listening']};
}

// Returns the element, and a function that brings it up to date with a status snapshot.
export function ports() {
  const body = h('div');
  const element = h('details', {class: 'ports'}, h('summary', null, 'Ports of this server'), body);
  let latest = [];
  const draw = () => patch(body, element.open && table('Ports', COLUMNS, latest.map(row), {class: 'list card'}));
  element.addEventListener('toggle', draw);
  return [element, (picture) => {
    latest = picture.servers.find((server) => server.self)?.ports ?? [];
    draw();
  }];
}
