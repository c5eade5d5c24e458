// The time for which there is data, up to an hour, as a picture: one figure, drawn as SVG in the width that there is.
import {clock, count, decimal, h, s} from './dom.js';

const HEIGHT = 140, TOP = 6, BOTTOM = 18, LEFT = 46, RIGHT = 2;
const HOUR_MS = 3600e3, MINUTE_MS = 60e3, SHORTEST_MS = 10e3;
const TICKS_MS = [10e3, 30e3, 60e3, 120e3, 300e3, 600e3, 900e3, 1800e3], TICK_WIDTH = 80;

const lastHour = (moments) => moments.filter(({at}) => moments.at(-1).at - at <= HOUR_MS);
const spanOf = (moments) => Math.max(SHORTEST_MS, moments.length > 0 ? moments.at(-1).at - lastHour(moments)[0].at : 0);

// "hour", "12 minutes" or "40 seconds".
export function spanText(moments) {
  const span = spanOf(moments), minutes = Math.round(span / MINUTE_MS);
  return minutes >= 60 ? 'hour' : minutes >= 2 ? `${minutes} minutes` : `${10 * Math.round(span / 10e3)} seconds`;
}

// 1, 2 or 5 times a power of ten, not below `value`.
function ceiling(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 1e-3)));
  return [1, 2, 5, 10].map((step) => step * power).find((limit) => limit >= value);
}

function line(points, x, y, stepMs) {
  let path = '', before = null;
  for (const point of points) {
    const place = `${x(point.at).toFixed(1)} ${y(point.value).toFixed(1)}`;
    // With round caps, a line of no length shows a single point.
    path += before === null || point.at - before > 2.5 * stepMs ? `M${place}h0` : `L${place}`;
    before = point.at;
  }
  return path;
}

// Where nobody was served, and where the role changed.
function roles(moments, x, stepMs) {
  const marks = [];
  moments.forEach((moment, at) => {
    const left = Math.max(LEFT, x(moment.at - stepMs)), width = x(moment.at) - left;
    if (moment.role === '-') marks.push(s('rect', {class: 'unserved', x: left, y: TOP, width, height: HEIGHT - TOP - BOTTOM}));
    const before = moments[at - 1]?.role;
    if (before && before !== moment.role && moment.role !== '-')
      marks.push(s('line', {class: 'change', x1: left, x2: left, y1: TOP, y2: HEIGHT - BOTTOM}));
  });
  return marks;
}

// series: [{name, key, class}], the first one most important.
export function chart(title, unit, series, {moments: all, stepMs}) {
  const moments = lastHour(all), span = spanOf(moments);
  const figure = h('figure', {class: 'chart card'});
  const readout = h('span', {class: 'readout'});
  const form = (value) => (unit === 'ms' ? decimal(value, 'ms') : count(value) + unit);
  const summary = (moment) => series.map(({name, key}) => `${name} ${form(moment[key])}`).join(', ');
  const last = moments.at(-1);
  const usual = last ? summary(last) : 'Measuring the first ten seconds.';
  readout.textContent = usual;
  const most = moments.reduce((top, moment) => (top === null || moment[series[0].key] > top[series[0].key] ? moment : top), null);
  const spoken = last && `${title} of the last ${spanText(moments)}. Now: ${usual}. Most: ${form(most[series[0].key])} at ${clock(most.at, false)}.`;

  function draw(width) {
    const until = last?.at ?? Date.now();
    const x = (at) => LEFT + (width - LEFT - RIGHT) * (1 - (until - at) / span);
    const top = ceiling(Math.max(unit === 'ms' ? 1 : 10, ...moments.flatMap((moment) => series.map(({key}) => moment[key]))));
    const y = (value) => HEIGHT - BOTTOM - (HEIGHT - BOTTOM - TOP) * value / top;
    const grid = [0, top / 2, top].map((value) => [
      s('line', {class: 'grid', x1: LEFT, x2: width, y1: y(value), y2: y(value)}),
      value > 0 && s('text', {x: LEFT - 6, y: y(value) + 4, 'text-anchor': 'end'}, unit === 'ms' ? decimal(value) : count(value))]);
    const times = [];
    const tick = TICKS_MS.find((ms) => (width - LEFT) * ms / span >= TICK_WIDTH) ?? TICKS_MS.at(-1);
    for (let at = Math.ceil((until - span) / tick) * tick; at <= until; at += tick)
      if (x(at) < width - 26) times.push(s('text', {x: x(at), y: HEIGHT - 4, 'text-anchor': 'middle'}, clock(at, tick < MINUTE_MS)));
    const lines = series.map(({key, class: kind}) =>
      s('path', {class: kind, d: line(moments.map((moment) => ({at: moment.at, value: moment[key]})), x, y, stepMs)})).reverse();
    const cursor = s('line', {class: 'cursor', y1: TOP, y2: HEIGHT - BOTTOM, visibility: 'hidden'});
    const point = (event) => {
      const at = until - span * (1 - (event.offsetX - LEFT) / (width - LEFT));
      const nearest = moments.reduce((best, moment) => (Math.abs(moment.at - at) < Math.abs(best.at - at) ? moment : best), moments[0]);
      if (!nearest) return;
      cursor.setAttribute('x1', x(nearest.at));
      cursor.setAttribute('x2', x(nearest.at));
      cursor.setAttribute('visibility', 'visible');
      readout.textContent = `${clock(nearest.at)}  ${summary(nearest)}`;
    };
    const leave = () => {
      cursor.setAttribute('visibility', 'hidden');
      readout.textContent = usual;
    };
    return s('svg', {width, height: HEIGHT, viewBox: `0 0 ${width} ${HEIGHT}`, role: 'img', 'aria-label': spoken ?? title,
                     onpointermove: point, onpointerleave: leave},
             grid, roles(moments, x, stepMs), lines, times, cursor);
  }
  figure.append(h('figcaption', null, h('strong', null, title), readout));
  // The width is known once it is in the page.
  const frame = h('div', {class: 'plot'});
  figure.append(frame);
  figure.resize = () => frame.replaceChildren(draw(Math.max(frame.clientWidth, 240)));
  return figure;
}
