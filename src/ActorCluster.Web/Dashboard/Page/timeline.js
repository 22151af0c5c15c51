// Draws the rows of a history on a time axis. Only one page of rows is in the document, and the axis spans that page.
import { $, fill, h, say } from './dom.js';
import { action, note } from './parts.js';
import { TimeAxis } from './time-axis.js';
import { detailsOf, marksOf, nameOf, summaryOf } from './timeline-row.js';
import { count } from './words.js';
import { restart } from './workflow-actions.js';

const pageSize = 100;
const filters = { all: () => true, errors: row => row.error, open: row => row.isOpen };
const textOf = row => [nameOf(row), row.first.item, row.first.key].join('\n').toLowerCase();

export class Timeline {
  #form = $('#timeline form');
  #instance;
  #history;

  constructor() {
    this.#form.addEventListener('submit', event => event.preventDefault());
    this.#form.addEventListener('input', ({ target }) => {
      if (target.name === 'text' || target.name === 'only') this.#form.elements.page.value = 1;
      this.draw();
    });
  }

  reset(instance, history) {
    this.#instance = instance;
    this.#history = history;
    this.#form.reset();
    $('#timeline').hidden = true;
    fill($('#timeline-rows'), null, () => []);
  }

  /** Draws the page again only if it has changed, and keeps its expanded rows and the focus. */
  draw() {
    const { edition, state, length } = this.#history;
    const rows = this.#selectPage();
    const isLinear = this.#form.elements.scale.value === 'linear';
    const focused = document.activeElement.closest('#timeline details');
    const shown = [edition, state.status, isLinear, rows.map(row => [row.entries.at(-1).position, row.isOpen])];
    fill($('#timeline-rows'), shown, () => rows.length > 0 ? this.#elementsOf(rows, isLinear) : note('No rows match.'));
    if (focused && !focused.isConnected) $(`#${focused.id} summary`)?.focus({ preventScroll: true });
    $('#timeline').hidden = length === 0;
  }

  #selectPage() {
    const { text, only, page } = this.#form.elements;
    const wanted = text.value.toLowerCase();
    const rows = this.#history.rows.filter(filters[only.value]).filter(row => !wanted || textOf(row).includes(wanted));
    const pages = Math.max(1, Math.ceil(rows.length / pageSize));
    const number = Math.min(pages, Math.max(1, Math.trunc(page.value)));
    page.max = pages;
    page.parentElement.hidden = pages === 1;
    say($('#timeline-pages'), `Page ${count(number)} of ${count(pages)}`);
    return rows.slice((number - 1) * pageSize, number * pageSize);
  }

  #elementsOf(rows, isLinear) {
    const marks = rows.map(marksOf);
    const axis = new TimeAxis(marks.flat().flatMap(mark => [mark.from, mark.to]), isLinear);
    return [h('div', { class: 'axis' }, axis.labels()), ...rows.map((row, i) => this.#elementOf(row, axis.track(marks[i])))];
  }

  /** The details are built when the row is expanded, because values can be large. */
  #elementOf(row, track) {
    const { position, operation, isDiscarded } = row.first;
    const id = `entry-${position}`;
    const element = h('details', { id, class: isDiscarded && 'discarded', open: $(`#${id}`)?.open }, summaryOf(row, track));
    const canRestart = row.isOperation && !isDiscarded && this.#history.state.status !== 'RUNNING';
    const button = canRestart ? action('Restart from here', () => restart(this.#instance, operation, nameOf(row))) : null;
    const expand = () => element.append(h('div', {}, ...detailsOf(row), h('div', { class: 'buttons writes-only' }, button)));
    if (element.open) expand();
    else element.addEventListener('toggle', expand, { once: true });
    return element;
  }
}
