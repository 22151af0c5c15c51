import { ask, segment } from './api.js';
import { saveAll } from './csv.js';
import { $, fill, h, LiveTable, say } from './dom.js';
import { attribute, editItem, textOf } from './item-editor.js';
import { LiveList } from './live-list.js';
import { mayWrite } from './operator.js';
import { action, exclusive } from './parts.js';
import { counted } from './words.js';

export class Tables {
  #form = $('#query');
  #list = new LiveList($('#more-items'), list => this.#show(list));

  /** The table and the key that were submitted. The form may have been edited since. */
  #query = {};
  #rows;
  #layout;

  constructor() {
    const { table, partitionKey, prefix, csv } = this.#form.elements;
    table.addEventListener('change', () => this.#choose(table.value));
    this.#form.addEventListener('submit', event => {
      event.preventDefault();
      this.#start({ table: table.value, partitionKey: partitionKey.value, prefix: prefix.parentElement.hidden ? '' : prefix.value });
    });
    csv.addEventListener('click', exclusive(() => {
      const query = { ...this.#query };
      return saveAll($('#tables-report'), query.table, from => readItems(query, from, 1000), items => {
        const columns = columnsOf(query.keys, items);
        return { columns, rowOf: item => columns.map(name => attribute(item, name)) };
      });
    }));
  }

  enter() {
    if (this.#query.isDeleted) this.#choose();
    else this.#start(this.#query);
  }

  leave() { this.#list.stop(); }

  #choose(table) {
    this.#form.elements.partitionKey.value = this.#form.elements.prefix.value = '';
    this.#start({ table });
  }

  #start(query) {
    this.#query = query;
    this.#list.start(async from => {
      if (!from) await this.#describe(query);
      return readItems(query, from);
    });
  }

  /** Every refresh reads the tables again, because one may have been deleted, or created again with another key. */
  async #describe(query) {
    const { tables } = await ask('v1/tables');
    query.table ||= tables[0];
    query.isDeleted = !tables.includes(query.table);
    if (query === this.#query) this.#showNames(tables, query.table);
    if (query.isDeleted) throw new Error(query.table ? `The table ${query.table} no longer exists.` : 'There are no tables yet.');
    const { partitionKey, sortKey } = await ask(`v1/tables/${segment(query.table)}`);
    query.keys = [partitionKey.name, ...sortKey ? [sortKey.name] : []];
    if (query !== this.#query) return;
    say($('[data-key="partition"]'), partitionKey.name);
    $('[data-key="sort"]').hidden = sortKey?.type !== 'String';
    if (sortKey) say($('[data-key="sort"] span'), `${sortKey.name} begins with`);
  }

  #showNames(tables, chosen) {
    const names = [...new Set([...tables, chosen])].filter(Boolean);
    const { table } = this.#form.elements;
    fill(table, [names, chosen], () => names.map(name => h('option', { value: name, selected: name === chosen }, name)));
    for (const element of this.#form.elements) element.disabled = names.length === 0;
  }

  #show({ items, first, hasMore, error }) {
    const { table, keys = [], partitionKey } = this.#query;
    const amount = items.length > 0 || !partitionKey ? `${counted(items.length, 'item')}${hasMore ? ', and more' : ''}` : 'No item has this key.';
    say($('#tables-said'), error?.message ?? (first ? amount : ''));
    this.#form.elements.csv.hidden = items.length === 0;
    const columns = items.length === 0 ? [] : columnsOf(keys, items).map(name =>
      ({ name, class: items.every(item => isNumber(attribute(item, name))) ? 'mono number' : 'mono', cell: item => textOf(attribute(item, name)) }));
    if (items.length > 0 && mayWrite()) {
      columns.push({ name: 'Actions', class: 'actions', cell: item => item, make: item => action('Edit', () => editItem(table, keys, item, () => this.#list.refresh())) });
    }
    // The rows are kept while the columns stay, so that a refresh keeps the focus and the selected text.
    const layout = JSON.stringify([table, keys, columns]);
    if (layout !== this.#layout) this.#rows = new LiveTable($('#items'), item => JSON.stringify(keys.map(name => item[name])), columns);
    this.#layout = layout;
    this.#rows.show(items);
  }
}

async function readItems({ table, keys, partitionKey, prefix }, from, limit) {
  if (prefix && !partitionKey) throw new Error(`Enter ${keys[0]} to search by ${keys[1]}.`);
  const path = `v1/tables/${segment(table)}/items`;
  // For the key of a table without a sort key, the response is the single item.
  return keys.length === 1 && partitionKey ? { items: [await ask(path, { partitionKey })] } : ask(path, { partitionKey, prefix, from, limit });
}

/** Returns the key attributes, followed by the other attributes of the items. */
const columnsOf = (keys, items) => [...new Set([...keys, ...items.flatMap(Object.keys)])];

const isNumber = value => typeof value === 'number' || JSON.isRawJSON?.(value) || value === undefined;
