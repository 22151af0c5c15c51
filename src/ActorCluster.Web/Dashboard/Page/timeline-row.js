// The marks, the summary and the details of one row of a timeline.
import { h } from './dom.js';
import { code, note } from './parts.js';
import { instant } from './time-axis.js';
import { count, counted, day, span, truncate } from './words.js';
import { errorOf, instanceLink, join, keyOf, limitOf, readable, titleOf, valueOf } from './workflow-parts.js';

/** A step can be retried thousands of times, so a row shows its first entry and this many of its last ones. */
const maxEntries = 50;

const entriesOf = row => [row.first, ...row.entries.slice(1).slice(-maxEntries)];
const duration = (from, to) => span(Math.max(0, to - from));

function typeOf(entry) {
  if (entry.type === 'OPERATION_COMPLETED' && entry.kind === 'SIGNAL') return entry.value ? 'Received' : 'Timed out';
  if (entry.type === 'OPERATION_COMPLETED' && entry.kind === 'CONDITION' && !entry.value) return 'Timed out';
  return titleOf(entry.type === 'ENDED' ? entry.status : entry.type.replace(/^(OPERATION|WORKFLOW)_/, ''));
}

export const nameOf = ({ isOperation, first }) => isOperation ? first.name || titleOf(first.kind) : join(typeOf(first), first.name);

export function marksOf(row) {
  const whole = { from: row.startMs, to: row.endMs };
  if (!row.isOperation) return [{ ...whole, style: row.error ? 'event failed' : 'event' }];
  const attempts = entriesOf(row).filter(entry => entry.attemptMs || entry.error)
    .map(entry => ({ from: entry.attemptMs || entry.timeMs, to: entry.timeMs, style: entry.error ? 'failed' : 'attempt' }));
  return [{ ...whole, style: row.isOpen ? 'open' : 'waited' }, ...attempts];
}

function outcomeOf(row) {
  if (!row.isOperation) return day(row.startMs);
  if (!row.isOpen) return join(row.outcome ? typeOf(row.outcome) : 'Abandoned', duration(row.startMs, row.endMs));
  const last = row.entries.at(-1);
  if (last.type === 'PERMIT_REQUESTED') return `Waits for the limit ${last.limit.name}`;
  const dueMs = last.dueMs || row.first.dueMs;
  return dueMs ? `Due ${day(dueMs)}` : 'Open';
}

export function summaryOf(row, track) {
  const { first, outcome } = row;
  const attempts = row.entries.findLast(entry => entry.attempt)?.attempt;
  const about = join(
    row.isOperation && `#${first.operation} ${first.kind.toLowerCase()}`,
    keyOf(first),
    first.item,
    first.unconsumedSignals && counted(first.unconsumedSignals, 'unconsumed signal'),
    row.isOperation && row.entries.some(entry => entry.type === 'RETRIED') && 'retried',
    attempts > 1 && counted(attempts, 'attempt'),
    first.isDiscarded && 'discarded');
  const error = outcome ? outcome.error : row.error;
  const excerpt = truncate(error?.message ?? readable(outcome?.value ?? ''));
  return h('summary', {},
    h('span', {}, h('bdi', { class: 'name' }, nameOf(row)), h('small', {}, about)),
    track,
    h('span', { class: error ? 'outcome bad' : 'outcome' }, outcomeOf(row), h('small', {}, excerpt)));
}

function detailOf(entry) {
  const about = join(
    instant(entry.timeMs),
    `position ${entry.position}`,
    keyOf(entry),
    entry.item && `item ${entry.item}`,
    entry.limit && `limit ${limitOf(entry.limit)}`,
    entry.attempt && `attempt ${entry.attempt}`,
    entry.attemptMs && `took ${duration(entry.attemptMs, entry.timeMs)}`,
    entry.dueMs && `${entry.attempt ? 'next attempt' : 'due'} ${instant(entry.dueMs)}`,
    entry.isDiscarded && 'discarded');
  return h('div', {},
    h('h3', {}, typeOf(entry), ' ', h('span', { class: 'soft' }, about)),
    entry.value && valueOf(entry.value),
    entry.error && code(errorOf(entry.error)));
}

export function detailsOf(row) {
  const [first, ...later] = entriesOf(row).map(detailOf);
  const omitted = row.entries.length - later.length - 1;
  return [
    row.first.child && h('p', {}, 'Child: ', instanceLink(row.first.child)),
    first,
    omitted > 0 ? note(`Entries omitted here: ${count(omitted)}. “actorctl workflow history” prints all of them.`) : null,
    ...later,
  ];
}
