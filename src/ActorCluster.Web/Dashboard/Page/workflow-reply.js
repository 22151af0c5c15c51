// The reply to the last query or update that was sent from the view of an instance.
import { ask, segment } from './api.js';
import { $, h } from './dom.js';
import { card, code, note } from './parts.js';
import { Poll } from './poll.js';
import { errorOf, pathOf, valueOf } from './workflow-parts.js';

const isOpen = update => update.status === 'Pending' || update.status === 'Running';

function outcomeOf(update) {
  if (update.error) return code(errorOf(update.error));
  if (!isOpen(update)) return valueOf(JSON.stringify(update.result ?? null));
  return note(update.isPaused ? 'It has no outcome yet, because the instance is paused.' : 'It has no outcome yet.');
}

export class Reply {
  #poll = new Poll(1000);

  clear() {
    this.#poll.stop();
    $('#workflow-reply').replaceChildren();
  }

  showQuery(name, text) {
    this.#poll.stop();
    this.#show(`Query ${name}`, valueOf(text));
  }

  /** Follows an update that has no outcome yet. It is read with `ask`, which keeps all digits of the result's numbers. */
  showUpdate(instance, name, text) {
    const { id } = JSON.parse(text);
    const title = `Update ${name}`;
    this.#poll.start(() => ask(`${pathOf(instance)}/updates/${segment(id)}`), update => {
      if (!isOpen(update)) this.#poll.stop();
      this.#show(title, h('p', { class: update.error && 'bad' }, `${update.status} `, h('span', { class: 'soft' }, `ID ${id}`)), outcomeOf(update));
    }, error => this.#show(title, h('p', { class: 'bad' }, error.message)));
  }

  #show(title, ...content) { $('#workflow-reply').replaceChildren(card(title, ...content)); }
}
