// What an instance waits for, and one page of its buffered signals.
import { ask } from './api.js';
import { $, fill, h } from './dom.js';
import { action, card, note, table } from './parts.js';
import { count, day, truncate } from './words.js';
import { removeSignal } from './workflow-actions.js';
import { instanceLink, join, keyOf, limitOf, pathOf, readable, titleOf } from './workflow-parts.js';

const hasEnded = state => !['NOT_STARTED', 'RUNNING', 'PAUSED'].includes(state.status);
const excerpt = json => h('bdi', { class: 'mono' }, truncate(readable(json)));

function waitOf({ scheduled, last }) {
  if (last?.type === 'PERMIT_REQUESTED') return `The limit ${limitOf(last.limit)}`;
  if (last?.error) return [`Attempt ${last.attempt + 1} at ${day(last.dueMs)}`, h('small', {}, truncate(last.error.message))];
  if (scheduled.child) return instanceLink(scheduled.child);
  const due = scheduled.dueMs > 0 && day(scheduled.dueMs);
  const event = { SIGNAL: 'The signal', CONDITION: 'The condition' }[scheduled.kind];
  if (event) return due ? `${event}, until ${due}` : event;
  return due || 'Its result';
}

function waitsOf({ waiting, waitingCount }) {
  const rows = table('Open operations', waiting, [
    ['Operation', ({ scheduled }) => [
      h('bdi', {}, scheduled.name || titleOf(scheduled.kind)),
      h('small', {}, join(`#${scheduled.operation} ${scheduled.kind.toLowerCase()}`, keyOf(scheduled), scheduled.item)),
    ]],
    ['Since', ({ scheduled }) => day(scheduled.timeMs)],
    ['Waits for', waitOf],
    ['Checkpoint', ({ checkpoint }) => checkpoint?.value ? [excerpt(checkpoint.value), h('small', {}, day(checkpoint.timeMs))] : '–'],
  ]);
  const more = waitingCount > waiting.length ? note(`These are the oldest ${count(waiting.length)} of ${count(waitingCount)}.`) : null;
  return card('Open operations', rows, more);
}

export class Inspection {
  #instance;
  #after;
  #page;

  constructor(instance) { this.#instance = instance; }

  /** A failure does not hide the history. */
  async read(state) {
    this.#page = hasEnded(state) && state.signals === 0
      ? undefined
      : await ask(`${pathOf(this.#instance)}/inspection`, { after: this.#after }).catch(error => ({ error: error.message }));
  }

  draw() {
    const { state, ...page } = this.#page ?? {};
    fill($('#workflow-inspection'), [page, state?.status, this.#after], () => {
      if (!state) return page.error ? card('Open operations', note(page.error)) : [];
      return [page.waiting.length > 0 ? waitsOf(page) : null, state.signals > 0 ? this.#signalsOf(page, hasEnded(state)) : null];
    });
  }

  #signalsOf({ signals, hasMoreSignals, signalNames }, isFinal) {
    const title = isFinal ? 'Unconsumed signals' : 'Buffered signals';
    const isKnown = name => signalNames.some(known => known.toLowerCase() === name.toLowerCase());
    const remove = signal => action('Remove', () => removeSignal(this.#instance, signal));
    const rows = table(title, signals, [
      ['Signal', ({ number, name, key }) => [
        h('bdi', {}, name),
        h('small', {}, join(`number ${number}`, keyOf({ key }), !isKnown(name) && 'no known wait has this name')),
      ]],
      ['Received', ({ timeMs }) => day(timeMs)],
      ['Value', ({ value }) => excerpt(value)],
      ['Action', remove, 'writes-only'],
    ]);
    const turn = (text, after) => action(text, () => this.#after = after);
    return card(title, rows, h('div', { class: 'buttons' },
      this.#after ? turn('First page') : null,
      hasMoreSignals ? turn('Next page', signals.at(-1).number) : null));
  }
}
