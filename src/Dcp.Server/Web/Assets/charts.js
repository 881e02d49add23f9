// Charts with numbered lines, and the value under the pointer. The picture is stretched to the available space; its
// labels are text of the page, so that they keep their size.

import { element, number, setText } from './tables.js';

const svgNamespace = 'http://www.w3.org/2000/svg';

function svg(name, attributes) {
  const made = document.createElementNS(svgNamespace, name);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  return made;
}

/** Pairs [bucket, count, bucket, count …] as a map. */
function toMap(pairs) {
  const map = new Map();
  for (let i = 0; i < pairs.length; i += 2) map.set(pairs[i], pairs[i + 1]);
  return map;
}

export function difference(now, before) {
  const old = toMap(before ?? []);
  const result = new Map();
  for (const [bucket, count] of toMap(now)) {
    const more = count - (old.get(bucket) ?? 0);
    if (more > 0) result.set(bucket, more);
  }
  return result;
}

export function add(sum, more) {
  for (const [bucket, count] of more) sum.set(bucket, (sum.get(bucket) ?? 0) + count);
}

function seconds(bucket, buckets) {
  return 2 ** (buckets.first + bucket / buckets.perDoubling);
}

export function quantile(counts, share, buckets) {
  const sorted = [...counts].sort((a, b) => a[0] - b[0]);
  const total = sorted.reduce((sum, [, count]) => sum + count, 0);
  let seen = 0;
  for (const [bucket, count] of sorted) {
    seen += count;
    if (seen >= share * total) return bucket === 0 ? 0 : seconds(bucket, buckets);
  }
  return null;
}

export function duration(value) {
  if (value === null) return '–';
  if (value === 0) return '0';
  if (value < 0.00095) return `${Number((value * 1e6).toPrecision(2))} µs`;
  if (value < 0.95) return `${Number((value * 1e3).toPrecision(2))} ms`;
  return `${Number(value.toPrecision(3))} s`;
}

/** The smallest of 1, 2 and 5 times a power of ten that is not below the value. */
function round(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((factor) => factor * power).find((candidate) => candidate >= value * 0.999999);
}

/** A title, a line of figures, and a picture with a scale. Coordinates are shares of the picture, from the bottom left. */
class Plot {
  constructor(parent, title, explanation) {
    this.title = title;
    this.figures = element('p');
    this.picture = svg('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img' });
    this.cursor = element('i', { hidden: true });
    this.labels = [];
    this.area = element('div', { className: 'plot' }, this.picture, this.cursor);
    this.figure = element('figure', { className: 'chart' }, element('h3', { textContent: title, title: explanation }), this.figures, this.area);
    parent.append(this.figure);
    this.pointer = null;
    this.area.onpointermove = (event) => {
      const box = this.picture.getBoundingClientRect();
      this.pointer = Math.min(1, Math.max(0, (event.clientX - box.left) / box.width));
      this.tell();
    };
    this.area.onpointerleave = () => { this.pointer = null; this.tell(); };
  }

  /** Labels at the side and below the picture: [text, share]. Each label at the side has a line. */
  scale(side, below) {
    const key = JSON.stringify([side, below]);
    if (this.scaleKey === key) return;
    this.scaleKey = key;
    for (const node of this.labels) node.remove();
    this.labels = [];
    for (const [text, share] of side) {
      this.labels.push(this.picture.insertBefore(svg('line', { x1: 0, x2: 100, y1: 100 - share * 100, y2: 100 - share * 100 }), this.picture.firstChild));
      this.label('side', text, 'bottom', share);
    }
    for (const [text, share] of below) this.label('below', text, 'left', share);
  }

  label(kind, text, edge, share) {
    const node = element('span', { className: kind, textContent: text });
    node.style[edge] = `${share * 100}%`;
    this.labels.push(node);
    this.area.append(node);
  }

  /** The text while the pointer is outside of the chart. */
  say(text) {
    this.text = text;
    this.picture.setAttribute('aria-label', `${this.title}: ${text}`);
    this.tell();
  }

  tell() {
    const found = this.pointer === null ? null : this.at(this.pointer);
    this.cursor.hidden = !found;
    if (found) this.cursor.style.left = `${found.share * 100}%`;
    setText(this.figures, found?.text ?? this.text);
  }
}

// From 16 µs to 64 s, a bar for each doubling; values outside are counted in the first and last bar.
const firstPower = -16;
const powers = 23;
const ticks = [['0.1', 1e-4], ['1', 1e-3], ['10', 1e-2], ['100 ms', 0.1], ['1 s', 1], ['10 s', 10]];

/** Distribution of latencies. Omitted if there are none. */
export class Histogram extends Plot {
  /** `nouns` names what it counts, in the singular and the plural. */
  constructor(parent, title, explanation, nouns) {
    super(parent, title, explanation);
    this.nouns = nouns;
    this.heights = new Array(powers).fill(0);
    this.bars = this.heights.map((_, i) => this.picture.appendChild(svg('rect', { x: ((i + 0.06) * 100) / powers, width: 88 / powers, y: 100, height: 0 })));
  }

  /** Returns true if the chart has data. */
  update(counts, buckets) {
    this.heights.fill(0);
    for (const [bucket, count] of counts) {
      const power = bucket === 0 ? firstPower : Math.ceil(buckets.first + bucket / buckets.perDoubling);
      this.heights[Math.min(powers - 1, Math.max(0, power - firstPower))] += count;
    }
    this.total = this.heights.reduce((sum, count) => sum + count, 0);
    this.figure.hidden = this.total === 0;
    if (this.total === 0) return false;
    const top = Math.min(1, round(Math.max(...this.heights) / this.total));
    const percent = (share) => `${Number((share * 100).toPrecision(2))} %`;
    this.scale([['0', 0], [percent(top / 2), 0.5], [percent(top), 1]], ticks.map(([text, value]) => [text, (Math.log2(value) - firstPower + 1) / powers]));
    this.heights.forEach((count, i) => {
      const size = count === 0 ? 0 : Math.max(1.5, (count * 100) / this.total / top);
      this.bars[i].setAttribute('y', 100 - size);
      this.bars[i].setAttribute('height', size);
    });
    const time = (share) => duration(quantile(counts, share, buckets)).replace(/^0$/, '0 ms');
    this.say(`${this.count(this.total)} · p50 ${time(0.5)} · p99 ${time(0.99)} · max ${time(1)}`);
    return true;
  }

  count(value) {
    return `${number(value)} ${this.nouns[value === 1 ? 0 : 1]}`;
  }

  at(share) {
    const bar = Math.min(powers - 1, Math.floor(share * powers));
    const [from, to] = [firstPower + bar - 1, firstPower + bar].map((power) => duration(2 ** power));
    const range = bar === 0 ? `up to ${to}` : bar === powers - 1 ? `above ${from}` : `${from} to ${to}`;
    return { share: (bar + 0.5) / powers, text: `${range}: ${this.count(this.heights[bar])} (${Math.round((this.heights[bar] * 100) / this.total)} %)` };
  }
}

/** Minutes that a timeline shows: the fewest that hold all points. */
const spans = [2, 4, 10, 20, 30, 60];
const pointSeconds = 10;

/** Lines over the last hour: points are [time in ms, value, value …], a line for each value. Null leaves a gap. */
export class Timeline extends Plot {
  constructor(parent, title, explanation, names, format, least) {
    super(parent, title, explanation);
    Object.assign(this, { names, format, least, points: [] });
    this.lines = names.map((_, i) => this.picture.appendChild(svg('path', { class: i > 0 ? 'second' : '' })));
  }

  /** @param note Replaces the figures of the newest point. */
  update(points, now, note) {
    const age = (now - (points[0]?.[0] ?? now)) / 60000;
    const minutes = spans.find((span) => span >= age) ?? spans.at(-1);
    const most = this.names.map((_, i) => Math.max(0, ...points.map((point) => point[i + 1])));
    const half = round(Math.max(this.least, ...most) / 2);
    Object.assign(this, { points, place: (at) => 1 - (now - at) / (minutes * 60000) });
    this.scale([['0', 0], [this.format(half), 0.5], [this.format(2 * half), 1]], [[`${minutes} min`, 0], [`${minutes / 2} min`, 0.5], ['now', 1]]);
    const place = (point, i) => `${(this.place(point[0]) * 100).toFixed(2)} ${(100 - (point[i + 1] * 50) / half).toFixed(2)}`;
    // A single point is the mean of the time before it, and is drawn as that.
    const drawn = points.length === 1 ? [[points[0][0] - pointSeconds * 1000, ...points[0].slice(1)], ...points] : points;
    const step = (point, at, i) => ((drawn[at - 1]?.[i + 1] ?? null) === null ? `M${place(point, i)}h-0.8h0.8` : `L${place(point, i)}`);
    this.lines.forEach((line, i) => line.setAttribute('d', drawn.map((point, at) => (point[i + 1] === null ? '' : step(point, at, i))).join('')));
    const newest = points[points.length - 1];
    if (note) this.say(most.at(-1) > newest.at(-1) ? `${note}, peak ${this.format(most.at(-1))}` : note);
    else this.say(newest ? this.names.map((name, i) => `${name}${name && ' '}${this.format(newest[i + 1])} now, peak ${this.format(most[i])}`).join(' · ') : 'No data yet');
  }

  at(share) {
    if (this.points.length === 0) return null;
    const distance = (point) => Math.abs(this.place(point[0]) - share);
    const point = this.points.reduce((best, other) => (distance(other) < distance(best) ? other : best));
    const time = new Date(point[0]).toLocaleTimeString('en-GB');
    return { share: this.place(point[0]), text: `${time}: ${this.names.map((name, i) => `${name}${name && ' '}${this.format(point[i + 1])}`).join(' · ')}` };
  }
}
