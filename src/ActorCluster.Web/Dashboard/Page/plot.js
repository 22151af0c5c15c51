// A line chart over time, drawn by uPlot. The legend shows the same values as text.
import { h, say } from './dom.js';
import { clock, counted, zone } from './words.js';

/** Points are at most half a minute apart. After a longer time without one, the line has a gap. */
const gapSeconds = 45;

/** The node rounds latencies to this many milliseconds. A logarithmic scale has no zero. */
const smallest = 0.01;
const requests = { reads: 'Reads', writes: 'Writes', calls: 'Grain calls' };

export class Plot {
  #chart;
  #place;
  #values = {};
  #of;
  #text;
  #isLog;
  #keys;
  #minutes;
  #data = [[]];

  /**
   * @param of returns the values of a point; @param text formats a value; @param isLog selects a logarithmic scale.
   * @param names the name of each line, by its color.
   */
  constructor(card, of, text, isLog = false, names = requests) {
    this.#keys = Object.keys(names);
    this.#place = card.querySelector('.plot');
    this.#of = of;
    this.#text = text;
    this.#isLog = isLog;
    const legend = h('ul', { class: 'legend' }, ...Object.entries(names).map(([key, name]) =>
      h('li', { class: key }, h('i', { class: 'line' }), h('span', {}, name), this.#values[key] = h('b'))));
    this.#place.before(legend);
    new ResizeObserver(() => this.#draw()).observe(this.#place);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { this.#chart?.destroy(); this.#chart = null; this.#draw(); });
  }

  show(load, minutes = 60) {
    this.#minutes = minutes;
    const data = [[], ...this.#keys.map(() => [])];
    let before = Infinity;
    for (const point of load) {
      const at = point[0] / 1000;
      if (at - before > gapSeconds) data.forEach((values, i) => values.push(i === 0 ? before + 1 : null));
      const values = this.#of(point).map(value => this.#isLog && value === 0 ? smallest : value);
      [at, ...values].forEach((value, i) => data[i].push(value));
      before = at;
    }
    this.#data = data;
    this.#place.role = 'img';
    this.#place.ariaLabel = `A chart of the last ${counted(Math.min(minutes, Math.ceil((data[0].at(-1) - data[0][0]) / 60) || 1), 'minute')}`;
    this.#draw();
  }

  #draw() {
    const width = this.#place.clientWidth, height = this.#place.clientHeight;
    if (!width || this.#data[0].length === 0) return;
    if (!this.#chart) this.#chart = new uPlot(this.#options(width, height), this.#data, this.#place);
    else if (this.#chart.width !== width) this.#chart.setSize({ width, height });
    this.#chart.setData(this.#data);
    this.#updateLegend(this.#chart.cursor.idx);
  }

  #updateLegend(index) {
    this.#keys.forEach((key, i) => say(this.#values[key], this.#text(this.#data[i + 1].at(index ?? -1))));
  }

  #options(width, height) {
    const style = getComputedStyle(document.documentElement);
    const color = name => style.getPropertyValue(`--${name}`).trim();
    const axis = { stroke: color('soft'), font: '12px system-ui, sans-serif', ticks: { show: false } };
    return {
      width, height,
      padding: [8, 20, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false }, points: { size: 7 } },
      scales: {
        x: { range: () => { const now = this.#data[0].at(-1) ?? 0; return [Math.max(now - this.#minutes * 60, Math.min(this.#data[0][0] ?? now, now - 60)), now]; } },
        y: this.#isLog ? { distr: 3, range: logRange } : { range: (_, least, most) => [0, Math.max(most ?? 0, 1) * 1.1] },
      },
      axes: [
        { ...axis, grid: { show: false }, space: 80, size: 26, gap: 10, incrs: [15, 30, 60, 120, 300, 600, 900, 1800], values: (_, times) => times.map(timeLabel) },
        { ...axis, grid: { stroke: color('line'), width: 1 }, space: 36, size: 48, values: (_, numbers) => numbers.map(label), ...this.#isLog && { splits: decades } },
      ],
      series: [{}, ...this.#keys.map(key => ({ stroke: color(key), width: 2, points: { show: false, size: 5, fill: color(key), filter: isolated } }))],
      hooks: { setCursor: [chart => this.#updateLegend(chart.cursor.idx)] },
    };
  }
}

/** Returns the points without a neighbor, which a line would not show. */
const isolated = (chart, series) => chart.data[series].flatMap((value, i, all) => value != null && all[i - 1] == null && all[i + 1] == null ? [i] : []);

/** The first label names the zone, because a label at the right edge has no space for it. */
const timeLabel = (at, index, times) => clock(at * 1000, times.some(time => time % 60 !== 0)) + (index === 0 ? ` ${zone(at * 1000)}` : '');

/** uPlot passes null for a label that it has no space for. */
const label = number => number?.toLocaleString('en') ?? '';

/** Returns whole decades around the data, and at least one, also if there is no data. */
function logRange(_, least, most) {
  const bottom = decade(Number.isFinite(least) && least > 0 ? least : 1, Math.floor);
  return [bottom, Number.isFinite(most) && most > bottom ? decade(most, Math.ceil) : decade(bottom * 10, Math.round)];
}

const decades = (_, axis, least, most) => {
  const splits = [];
  for (let at = least; at <= most * 1.001; at *= 10) splits.push(decade(at, Math.round));
  return splits;
};

const decade = (number, round) => Number(`1e${round(Math.log10(number))}`);
