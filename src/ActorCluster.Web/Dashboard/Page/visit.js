// A visit lasts from one navigation to the next. Views reuse their elements, so work that outlives its visit must not write to them.
import { $, h, say } from './dom.js';
import { action } from './parts.js';
import { clock } from './words.js';

let current = new AbortController();

/** Returns a signal that is aborted when the user navigates. */
export const visit = () => current.signal;

export function beginVisit() {
  const ended = current;
  current = new AbortController();
  ended.abort();
  say($('#read-at'), '');
}

/** Shows when a view that does not refresh automatically has read its data. */
export function markRead(view) {
  if (!$(`#${view}`).hidden) say($('#read-at'), `This view was read at ${clock(Date.now())}`);
}

/** Shows an element above every view until the user dismisses it. It must name its subject. */
export function announce(element) {
  const entry = h('div', {}, element, action('Dismiss', () => entry.remove()));
  $('#outcomes').append(entry);
}

/** Reports the outcome of a request that ended after the user had left. */
export const announceOutcome = (subject, problem) =>
  announce(h('p', { class: `notice ${problem ? 'bad' : 'done'}` }, h('b', {}, subject), ' ', problem ?? 'The request succeeded.'));
