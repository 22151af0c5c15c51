// Work that takes many requests: an action on a selection, or an export.
import { h, say } from './dom.js';
import { action, table } from './parts.js';
import { announce, visit } from './visit.js';
import { count, counted } from './words.js';

const maxShownFailures = 1000;

/** Shows progress with a Stop button. If the user navigates before the end, it moves above the view. */
export class Progress {
  isStopped = false;
  #text = h('span');
  #notice;
  #stop = action('Stop', () => this.isStopped = true);
  #element;
  #hasEnded = false;

  constructor(place, title) {
    this.#notice = h('p', { class: 'notice done' }, h('b', {}, `${title}: `), this.#text);
    this.#element = h('div', { class: 'progress' }, this.#notice, this.#stop);
    for (const earlier of place.querySelectorAll('.ended')) earlier.remove();
    place.append(this.#element);
    visit().addEventListener('abort', () => this.#hasEnded ? this.#element.remove() : announce(this.#element));
  }

  show(text) { say(this.#text, text); }

  end(text, isGood, details) {
    this.#hasEnded = true;
    this.show(text);
    this.#notice.className = `notice ${isGood ? 'done' : 'bad'}`;
    this.#element.classList.add('ended');
    this.#stop.replaceWith(details || '');
  }
}

/**
 * Applies an action to exactly the given items, in groups.
 * @param change receives a group and returns its `failures`, each with a `subject` and a `message`, or a `problem` that ends the action.
 */
export async function changeAll(progress, items, { noun, groupSize, change }) {
  const failures = [];
  let reached = 0, problem;
  const summary = () => `The request succeeded for ${counted(reached - failures.length, noun)}, and failed for ${count(failures.length)}.`;
  while (reached < items.length && !problem && !progress.isStopped) {
    progress.show(`${count(reached)} of ${counted(items.length, noun)} …`);
    const group = items.slice(reached, reached + groupSize);
    const result = await change(group);
    problem = result.problem && `It ended at the next ${count(group.length)}: ${result.problem}`;
    if (problem) break;
    failures.push(...result.failures);
    reached += group.length;
  }
  const rest = problem ?? (reached < items.length ? `It was stopped before the other ${count(items.length - reached)}.` : '');
  progress.end(`${summary()} ${rest}`.trim(), !rest && failures.length === 0, failures.length > 0 && table('Failures', failures.slice(0, maxShownFailures), [
    ['Failed', ({ subject }) => subject],
    ['Error', ({ message }) => message],
  ]));
}
