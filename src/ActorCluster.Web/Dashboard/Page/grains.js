// The statistics of all kinds, or of one kind and its methods.
import { ask } from './api.js';
import { $, fill, h, LiveTable, say } from './dom.js';
import { Faults } from './faults.js';
import { grainLink, hashOf, kindLink, periodChoice } from './parts.js';
import { Plot } from './plot.js';
import { Poll } from './poll.js';
import { bytes, count, day, figure, latency, list, methodName, relative } from './words.js';

/** The node counts a reminder as overdue after this many milliseconds. */
const overdueAfter = 5000;

const callColumns = [
  { name: 'Calls per second', class: 'number', cell: row => figure(row.calls?.rate) },
  { name: 'Calls', class: 'number spare', cell: row => figure(row.calls?.count) },
  { name: 'Failures', class: 'number', cell: row => [row.calls?.failures], make: ([failures]) => h('span', { class: failures > 0 && 'bad strong' }, figure(failures)) },
  { name: 'Median', class: 'number spare', cell: row => latency(row.calls?.p50) },
  { name: '99th percentile', class: 'number', cell: row => latency(row.calls?.p99) },
];

const noteOf = ({ reminder, unbatched }) => unbatched ? `${methodName(unbatched.method)} is not batched, because ${unbatched.reason}.` : reminder;

const ranking = (id, value) => new LiveTable($(`${id} table`), row => JSON.stringify([row.kind, row.identity, row.reminder]), [
  { name: 'Grain', cell: row => [row.kind, row.identity, noteOf(row)], make: ([kind, identity, note]) => [grainLink(kind, identity), ' ', h('span', { class: 'soft' }, note)] },
  { class: 'number', ...value },
]);

export class Grains {
  #kind = '';
  #minutes = 60;
  #poll = new Poll(2000);
  #faults = new Faults($('#faults'));
  #rate = new Plot($('#call-rate'), ([, point]) => [point.rate, point.failureRate], figure, false, { calls: 'Calls', bad: 'Failures' });
  #time = new Plot($('#call-time'), ([, point]) => [point.p50, point.p99], figure, true, { calls: 'Median', reads: '99th percentile' });
  #kinds = new LiveTable($('#kinds table'), row => row.kind, [
    { name: 'Kind', cell: row => row.kind, make: kindLink },
    ...callColumns,
    { name: 'Loaded', class: 'number spare', cell: row => count(row.loaded) },
    { name: 'Stored', class: 'number spare', cell: row => [row.kind, row.stored], make: ([kind, stored]) => stored > 0 ? h('a', { href: hashOf('search', { kind }) }, count(stored)) : figure(stored) },
    { name: 'Size', class: 'number spare', cell: row => row.bytes == null ? figure(null) : bytes(row.bytes) },
  ]);
  #methods = new LiveTable($('#methods table'), row => row.method, [
    { name: 'Method', cell: row => row.method, make: key => h('span', { title: key }, methodName(key)) },
    ...callColumns,
  ]);
  #versions = new LiveTable($('#call-versions table'), row => row.version, [
    { name: 'Version', cell: row => row.version || 'unknown' },
    ...callColumns,
    { name: 'Failure rate', class: 'number', cell: ({ calls }) => `${figure(100 * calls.failures / calls.count)}%` },
  ]);
  #hottest = ranking('#hottest', { name: 'Calls per second', cell: row => figure(row.value) });
  #largest = ranking('#largest', { name: 'Size', cell: row => bytes(row.value) });
  #reminders = ranking('#reminders', { name: 'Due', cell: row => [relative(row.inMs), -row.inMs > overdueAfter], make: ([when, isLate]) => h('span', { class: isLate && 'bad' }, when) });

  constructor() {
    periodChoice($('#grains .period'), minutes => {
      this.#minutes = minutes;
      this.#load();
    });
  }

  enter(parameters) {
    const kind = parameters.get('kind') ?? '';
    if (kind !== this.#kind) $('#statistics').hidden = true;
    this.#kind = kind;
    $('#grains h1').replaceChildren(...kind ? [h('a', { href: hashOf('grains') }, 'Grains'), ' / ', kind] : ['Grains']);
    $('#kind-links').replaceChildren(...kind
      ? [h('a', { href: hashOf('search', { kind }) }, 'Search its grains'), h('a', { href: hashOf('dead-letters', { kind }), class: 'repairs' }, 'Dead letters')]
      : []);
    this.#load();
  }

  leave() { this.#poll.stop(); }

  #load() {
    this.#poll.start(
      () => ask('dashboard/statistics', { kind: this.#kind, minutes: this.#minutes }),
      statistics => this.#show(statistics),
      error => say($('#grains-said'), error.message));
  }

  #show({ missing, calls, history, kinds, versions = [], faults, hottest, sizes, reminders }) {
    $('#statistics').hidden = false;
    say($('#grains-said'), missing.length > 0 ? `These figures leave out ${list(missing)}, which sent no statistics.` : '');
    sum('#sum-calls', figure(calls.rate));
    sum('#sum-failures', count(calls.failures), ` of ${count(calls.count)}`, calls.failures > 0);
    surveyed('#sum-stored', sizes, count(sizes.count), ` with ${bytes(kinds.reduce((all, kind) => all + kind.bytes, 0))}`);
    surveyed('#sum-overdue', reminders, count(reminders.overdue), ` of ${count(reminders.count)}`, reminders.overdue > 0);
    for (const plot of [this.#rate, this.#time]) plot.show(history.map(point => [point.time, point]), this.#minutes);

    $('#kinds').hidden = this.#kind !== '';
    $('#methods').hidden = this.#kind === '';
    const known = kinds.map(kind => sizes.isComplete || kind.stored > 0 ? kind : { ...kind, stored: null, bytes: null });
    rows('#kinds', this.#kinds, known.toSorted((a, b) => urgencyOf(b) - urgencyOf(a)));
    rows('#methods', this.#methods, this.#kind ? kinds.flatMap(kind => kind.methods) : []);
    rows('#call-versions', this.#versions, versions);
    this.#faults.show(faults);
    rows('#hottest', this.#hottest, hottest);
    rows('#largest', this.#largest, sizes.top, sizes.isComplete);
    rows('#reminders', this.#reminders, reminders.top.map(row => ({ ...row, inMs: row.value - reminders.time })), reminders.isComplete);
    say($('#largest .unit'), asOf(sizes));
    say($('#reminders .unit'), asOf(reminders));
    say($('#reminders .said'), reminders.count > 0 ? `${count(reminders.overdue)} overdue, ${count(reminders.due)} due within an hour.` : '');
  }
}

/** Failing kinds come first and unused ones last. A finer order would make the rows jump. */
const urgencyOf = ({ calls }) => calls?.failures > 0 ? 2 : calls?.count > 0 ? 1 : 0;

const asOf = survey => survey.time ? `at ${day(survey.time)}${survey.isComplete ? '' : ', incomplete'}` : 'counting …';

function sum(id, value, rest = '', isBad = false) {
  fill($(id), [value, rest], () => [value, h('small', {}, rest)]);
  $(id).classList.toggle('bad', isBad);
}

/** Shows a total that the nodes count in the background, which may not have covered every partition yet. */
function surveyed(id, survey, value, rest, isBad) {
  if (survey.time) sum(id, value, survey.isComplete ? rest : `${rest}, incomplete`, isBad);
  else sum(id, 'Counting …');
}

function rows(id, table, items, isComplete = true) {
  table.show(items);
  $(`${id} table`).hidden = items.length === 0;
  $(`${id} .empty`).hidden = items.length > 0 || !isComplete;
}
