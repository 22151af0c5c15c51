// The recent exceptions. While one is expanded, its text and the order of the list stay as they are, so that it can be read and copied.
import { fill, h } from './dom.js';
import { facts, grainLink, note, stackTrace } from './parts.js';
import { counted, day, methodName, truncate } from './words.js';

export class Faults {
  #card;
  #entries = new Map();

  constructor(card) { this.#card = card; }

  show(faults) {
    this.#entries = new Map(faults.map(fault => {
      const key = JSON.stringify([fault.kind, fault.method, fault.type]);
      const entry = this.#entries.get(key) ?? h('details', {}, h('summary'), h('div'));
      if (!entry.open) {
        fill(entry.firstChild, fault, summaryOf);
        fill(entry.lastChild, fault, detailsOf);
      }
      return [key, entry];
    }));
    const [list, entries] = [this.#card.querySelector('.list'), [...this.#entries.values()]];
    for (const entry of [...list.children]) if (!entries.includes(entry)) entry.remove();
    if (list.matches(':hover, :focus-within, :has([open])')) list.append(...entries.filter(entry => !entry.isConnected));
    else if (entries.some((entry, i) => entry !== list.children[i])) list.replaceChildren(...entries);
    this.#card.querySelector(':scope > .empty').hidden = entries.length > 0;
  }
}

const summaryOf = fault => [
  h('span', {}, h('b', {}, fault.type.split('`')[0].split(/[.+]/).at(-1)), ' ', h('bdi', {}, truncate(fault.exception?.message ?? '')),
    h('small', {}, `${fault.kind}, in ${methodName(fault.method)}`)),
  h('span', { class: 'number' }, counted(fault.count, 'time'), h('small', { class: 'spare' }, day(fault.lastMs))),
];

const detailsOf = fault => [
  facts([['Grain', grainLink(fault.kind, fault.identity)], ['Last seen', `${day(fault.lastMs)} on ${fault.node}`], ['First seen', day(fault.firstMs)], ['Trace', fault.traceId]]),
  fault.exception ? stackTrace(fault.exception) : note('Only operators see the message and the stack trace.'),
];
