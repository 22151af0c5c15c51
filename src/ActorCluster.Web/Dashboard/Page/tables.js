import { ask, newestOnly, segment } from './api.js';
import { save } from './csv.js';
import { $, h, LiveTable, say } from './dom.js';
import { counted } from './words.js';

export class Tables {
  #form = $('#query');
  #more = $('#more-items');
  #keys = [];
  #items = [];
  #next;
  #request;
  #described = newestOnly();
  #queried = newestOnly();

  constructor() {
    this.#form.elements.table.addEventListener('change', () => {
      this.#form.elements.partitionKey.value = this.#form.elements.prefix.value = '';
      this.#choose();
    });
    this.#form.addEventListener('submit', event => {
      event.preventDefault();
      this.#query();
    });
    this.#more.addEventListener('click', () => this.#query(this.#next));
    this.#form.elements.csv.addEventListener('click', () => save(this.#form.elements.table.value, this.#columns, this.#items.map(item => this.#columns.map(name => attribute(item, name)))));
  }

  async enter() {
    await this.#try(async () => {
      const { tables } = await ask('v1/tables');
      const chosen = this.#form.elements.table.value;
      this.#form.elements.table.replaceChildren(...tables.map(name => h('option', { value: name, selected: name === chosen }, name)));
      for (const element of this.#form.elements) element.disabled = tables.length === 0;
      if (tables.length === 0) say($('#tables-said'), 'There are no tables yet.');
      else if (!chosen) await this.#choose();
    });
  }

  /** The key attributes, followed by the other attributes of the items. */
  get #columns() { return [...new Set([...this.#keys, ...this.#items.flatMap(Object.keys)])]; }

  async #choose() {
    await this.#try(async () => {
      const { partitionKey, sortKey } = await this.#described(ask(`v1/tables/${segment(this.#form.elements.table.value)}`));
      this.#keys = [partitionKey.name, ...sortKey ? [sortKey.name] : []];
      say($('[data-key="partition"]'), partitionKey.name);
      $('[data-key="sort"]').hidden = !sortKey || sortKey.type !== 'String';
      if (sortKey) say($('[data-key="sort"] span'), `${sortKey.name} begins with`);
      await this.#query();
    });
  }

  async #query(from) {
    if (from === undefined) this.#clear();
    await this.#try(async () => {
      const { table, partitionKey, prefix } = this.#form.elements;
      // Further pages continue the same request, even if the form has been edited since.
      if (from === undefined) this.#request = { partitionKey: partitionKey.value, prefix: prefix.parentElement.hidden ? '' : prefix.value };
      if (this.#request.prefix && !this.#request.partitionKey) throw new Error(`Enter ${this.#keys[0]} to search by ${this.#keys[1]}.`);
      const answer = await this.#queried(ask(`v1/tables/${segment(table.value)}/items`, { ...this.#request, from }));
      // For the key of a table without a sort key, the response is the single item.
      const { items, next } = this.#keys.length === 1 && this.#request.partitionKey ? { items: [answer] } : answer;
      this.#items = from === undefined ? items : [...this.#items, ...items];
      this.#next = next;
      this.#show();
      say($('#tables-said'), this.#items.length > 0 || !this.#request.partitionKey ? counted(this.#items.length, 'item') : 'No item has this key.');
    });
  }

  #clear() {
    this.#items = [];
    this.#next = undefined;
    this.#show();
    say($('#tables-said'), '');
  }

  async #try(work) {
    try {
      await work();
    } catch (error) {
      say($('#tables-said'), error.message);
    }
  }

  #show() {
    this.#more.hidden = this.#next === undefined;
    this.#form.elements.csv.hidden = this.#items.length === 0;
    const columns = this.#columns.map(name => ({ name, class: this.#items.every(item => isNumber(attribute(item, name))) ? 'mono number' : 'mono', cell: item => textOf(attribute(item, name)) }));
    new LiveTable($('#items'), item => item, columns).show(this.#items);
  }
}

/** Returns an attribute of an item, and not an inherited property such as "constructor". */
const attribute = (item, name) => Object.hasOwn(item, name) ? item[name] : undefined;

const isNumber = value => typeof value === 'number' || JSON.isRawJSON?.(value) || value === undefined;

const textOf = value => value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value);
