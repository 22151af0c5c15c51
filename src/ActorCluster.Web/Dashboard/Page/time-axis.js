import { h } from './dom.js';
import { day } from './words.js';

/** The smallest distance between two labels, in percent of the axis. */
const labelWidth = 19;

export const instant = (ms, separator = ' ') => day(ms, true).replace(' ', separator);

/**
 * Positions a set of times. On a compressed axis, the gap between two neighbors grows with the logarithm of its duration. That keeps their
 * order, and shows a step of milliseconds next to a delay of months.
 */
export class TimeAxis {
  #offsets = new Map();
  #length = 0;
  #ticks = [];

  constructor(times, isLinear) {
    const sorted = [...new Set(times)].sort((a, b) => a - b);
    sorted.forEach((ms, i) => {
      const gap = ms - (sorted[i - 1] ?? ms);
      this.#length += isLinear ? gap : Math.log1p(gap);
      this.#offsets.set(ms, this.#length);
    });
    let free = 0;
    for (const ms of sorted) {
      const percent = this.#percentOf(ms);
      if (ms !== sorted.at(-1) && (percent < free || percent > 100 - labelWidth)) continue;
      this.#ticks.push(ms);
      free = percent + labelWidth;
    }
  }

  labels() {
    return h('span', { class: 'track' }, ...this.#ticks.map(ms => this.#place(h('span', { class: 'tick' }, instant(ms, '\n')), ms)));
  }

  /** Draws marks, each with a `style` and two of the axis's times, `from` and `to`. */
  track(marks) {
    const rules = this.#ticks.map(ms => this.#place(h('i', { class: 'rule' }), ms));
    const bars = marks.map(({ style, from, to }) => this.#place(h('i', { class: `mark ${style}`, title: instant(from) }), from, to));
    return h('span', { class: 'track', 'aria-hidden': 'true' }, ...rules, ...bars);
  }

  /** Labels times, each with a `text` that ends where the next one begins. */
  flags(items) {
    const flags = items.map(({ text, at }, i) => this.#place(h('bdi', { class: 'flag', title: text }, text), at, items[i + 1]?.at));
    return h('span', { class: 'track', 'aria-hidden': 'true' }, ...flags);
  }

  #percentOf(ms) { return 100 * this.#offsets.get(ms) / (this.#length || 1); }

  #place(element, from, to) {
    element.style.left = `${this.#percentOf(from)}%`;
    if (to > from) element.style.width = `${this.#percentOf(to) - this.#percentOf(from)}%`;
    return element;
  }
}
