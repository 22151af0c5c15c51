// Lists, counts and queries the stored grains of a kind, without activating them.
import { ask, segment } from './api.js';
import { saveAll } from './csv.js';
import { $, fill, h, LiveTable, say } from './dom.js';
import { exclusive, grainLink, hashOf } from './parts.js';
import { Poll } from './poll.js';
import { markRead } from './visit.js';
import { bytes, count, counted, truncate } from './words.js';

const pageSize = 25;

/** Each request examines a bounded number of grains. One click sends at most this many, so that a scan ends unless the user continues it. */
const maxRequests = 10;

/** A list of active grains has no states. */
const isActive = ({ query }) => /^\s*\$active\b/i.test(query.filter);

const readPage = (search, after, limit) => ask(`${search.path}/grains`, { ...search.query, state: !isActive(search), 'enum-names': true, limit, after });

function save(search) {
  const columns = ['identity', 'version', 'bytes', ...isActive(search) ? [] : ['state', 'stateError']];
  return saveAll(
    $('#search-report'), search.kind,
    after => readPage(search, after, 1000).then(({ grains, next }) => ({ items: grains, next })),
    () => ({ columns, rowOf: grain => columns.map(name => grain[name]) }));
}

export class Search {
  #form = $('#search-grains');
  #indexes = new Poll(3000);

  /** The current search. A response that belongs to another one is dropped. */
  #search;
  #rows = new LiveTable($('#found'), grain => grain, [
    { name: 'Identity', cell: grain => grain.identity, make: identity => grainLink(this.#search.kind, identity, identity) },
    { name: 'State', cell: grain => [grain.preview, grain.isBroken], make: ([text, isBroken]) => h('span', { class: isBroken ? 'bad' : 'mono' }, text) },
    { name: 'Version', class: 'number spare', cell: grain => count(grain.version) },
    { name: 'Size', class: 'number', cell: grain => bytes(grain.bytes) },
  ]);

  constructor() {
    const { kind } = this.#form.elements;
    kind.addEventListener('change', () => { location.hash = hashOf('search', { kind: kind.value }); });
    this.#form.addEventListener('submit', event => {
      event.preventDefault();
      const fields = new FormData(this.#form), hash = hashOf('search', Object.fromEntries(fields));
      if (hash === location.hash) this.enter(fields);
      else location.hash = hash;
    });
    $('#find-grain').addEventListener('submit', event => {
      event.preventDefault();
      location.hash = hashOf('grain', { kind: kind.value, identity: event.target.elements.identity.value });
    });
    $('#more-grains').addEventListener('click', () => this.#list(this.#search));
    $('#save-grains').addEventListener('click', exclusive(() => save(this.#search)));
    $('#count-on').addEventListener('click', () => this.#count(this.#search));
  }

  async enter(parameters) {
    const search = this.#search = { kind: parameters.get('kind'), query: {}, grains: [], total: 0 };
    for (const input of this.#form.querySelectorAll('input')) {
      const value = search.query[input.name] = parameters.get(input.name) ?? '';
      if (input.type === 'checkbox') input.checked = value === 'true';
      else input.value = value;
    }
    this.#show(search, 'Searching …');
    this.#showCount(search, '');
    fill($('#indexes'), null, () => []);
    try {
      await this.#chooseKind(search);
    } catch (error) {
      return this.#show(search, error.message, true);
    }
    if (search !== this.#search) return;
    this.#indexes.start(
      () => ask(`${search.path}/indexes`),
      ({ indexes }) => fill($('#indexes'), indexes, indexesOf),
      error => fill($('#indexes'), error.message, text => h('li', { class: 'empty' }, text)));
    if (await this.#list(search)) await this.#count(search);
  }

  leave() {
    this.#search = undefined;
    this.#indexes.stop();
  }

  /** The statistics name exactly the kinds that the token may read, including stored kinds that no node hosts. */
  async #chooseKind(search) {
    const { kinds } = await ask('dashboard/statistics', { minutes: 1 });
    if (search !== this.#search) return;
    search.kind ||= kinds.toSorted((a, b) => b.stored - a.stored)[0]?.kind;
    if (!search.kind) throw new Error('There are no kinds to search.');
    search.path = `v1/kinds/${segment(search.kind)}`;
    const names = new Set([...kinds.map(row => row.kind), search.kind]);
    this.#form.elements.kind.replaceChildren(...[...names].map(name => h('option', { value: name, selected: name === search.kind }, name)));
  }

  /** Adds a page, and returns whether that succeeded. */
  async #list(search) {
    $('#more-grains').hidden = true;
    const wanted = search.grains.length + pageSize;
    try {
      for (let i = 0; i < maxRequests && search === this.#search; i++) {
        const page = await readPage(search, search.next, wanted - search.grains.length);
        search.grains.push(...page.grains.map(({ state, stateError, ...grain }) =>
          ({ ...grain, isBroken: Boolean(stateError), preview: truncate(stateError ?? JSON.stringify(state) ?? '') })));
        search.next = page.next ?? undefined;
        if (!search.next || search.grains.length >= wanted) break;
      }
    } catch (error) {
      this.#show(search, error.message, true);
      return false;
    }
    this.#show(search, search.grains.length > 0 ? '' : search.next ? 'No grain has matched so far.' : `No ${isActive(search) ? 'active' : 'stored'} grain matches.`);
    markRead('search');
    return true;
  }

  async #count(search) {
    $('#count-on').hidden = true;
    const { prefix, filter, scan } = search.query;
    try {
      for (let i = 0; i < maxRequests && search === this.#search; i++) {
        const part = await ask(`${search.path}/count`, { prefix, filter, scan, after: search.countNext });
        search.total += part.count;
        search.countNext = part.next ?? undefined;
        if (!search.countNext) break;
      }
      this.#showCount(search, `${search.countNext ? 'At least ' : ''}${counted(search.total, 'grain')}`);
    } catch (error) {
      this.#showCount(search, `The count failed: ${error.message}`);
    }
  }

  #show(search, message, isError = false) {
    if (search !== this.#search) return;
    this.#rows.show(search.grains);
    $('#found').parentElement.hidden = search.grains.length === 0;
    $('#more-grains').hidden = !search.next;
    $('#save-grains').hidden = search.grains.length === 0 && !search.next;
    $('#search-said').classList.toggle('bad', isError);
    say($('#search-said'), message);
  }

  #showCount(search, text) {
    if (search !== this.#search) return;
    say($('#found-count'), text);
    $('#count-on').hidden = !search.countNext;
  }
}

/** Returns the progress in partitions. The node counts grains only in those that are not ready. */
const progressOf = ({ partitions, readyPartitions, indexedGrains, remainingGrains }) =>
  readyPartitions + (partitions - readyPartitions) * indexedGrains / Math.max(1, indexedGrains + remainingGrains);

function indexesOf(indexes) {
  if (indexes.length === 0) return h('li', { class: 'empty' }, 'This kind has no indexes. Mark a property of its state with ', h('code', {}, '[Indexed]'), '.');
  return indexes.map(index => h('li', {},
    h('code', {}, index.name),
    h('span', { class: `state ${index.ready ? 'Up' : 'warn'}` }, index.phase),
    ...index.ready ? [] : [
      h('progress', { max: index.partitions, value: progressOf(index), 'aria-label': `Progress of ${index.name}` }),
      h('small', {}, `${count(index.readyPartitions)} of ${counted(index.partitions, 'partition')} ready, ${counted(index.remainingGrains, 'grain')} left`),
    ]));
}
