import { ask, indent, newestOnly } from './api.js';
import { saveAll } from './csv.js';
import { $, h, LiveTable, say } from './dom.js';
import { editKey, fromBase64 } from './key-editor.js';
import { LiveList } from './live-list.js';
import { mayWrite } from './operator.js';
import { action, exclusive } from './parts.js';
import { bytes, count, counted, span } from './words.js';

const readPage = (prefix, after, limit) => ask('v1/kv/', { prefix, after, limit, keys: 'true' });

/** The maximum number of characters shown. Longer text makes browsers slow. */
const shown = 64 * 1024;

const formats = {
  Text: content => new TextDecoder('utf-8', { ignoreBOM: true }).decode(content),
  JSON: content => indent(new TextDecoder('utf-8', { fatal: true }).decode(content)),
  Hex: hex,
};

export class Keys {
  #items = [];
  #prefix = '';

  /** The selected key, with the version whose value is shown and the format that the user has chosen. */
  #open;
  #opened = newestOnly();
  #form = $('#list-keys');
  #list = new LiveList($('#more-keys'), list => this.#show(list));
  #rows = new LiveTable($('#key-rows'), item => item.key, [
    { name: 'Key', cell: item => [item.key, item.key === this.#open?.key], make: ([key, isOpen]) => h('button', { type: 'button', class: 'pick mono', 'aria-pressed': String(isOpen), click: () => this.#select(key) }, key) },
    { name: 'Version', class: 'number', cell: item => count(item.version) },
    { name: 'Expires in', class: 'number', cell: item => item.ttlMs === undefined ? '' : span(item.ttlMs) },
  ]);

  constructor() {
    this.#form.addEventListener('submit', event => {
      event.preventDefault();
      this.#prefix = this.#form.elements.prefix.value;
      this.enter();
    });
    this.#form.elements.csv.addEventListener('click', exclusive(() => {
      const [prefix, columns] = [this.#prefix, ['key', 'version', 'ttlMs']];
      return saveAll($('#keys-report'), 'keys', after => readPage(prefix, after, 1000), () => ({ columns, rowOf: item => columns.map(name => item[name]) }));
    }));
  }

  enter() {
    const prefix = this.#prefix;
    this.#open = undefined;
    $('#value').replaceChildren();
    this.#list.start(after => readPage(prefix, after, 100));
  }

  leave() { this.#list.stop(); }

  #show({ items, first, hasMore, error }) {
    const none = this.#prefix ? 'No key has this prefix.' : 'There are no keys yet.';
    say($('#keys-said'), error?.message ?? (items.length > 0 ? `${counted(items.length, 'key')}${hasMore ? ', and more' : ''}` : first ? none : ''));
    this.#form.elements.csv.hidden = items.length === 0;
    this.#rows.show(this.#items = items);
    const open = this.#open;
    if (open && !open.isReading && (!open.version || open.version !== JSON.stringify(items.find(item => item.key === open.key)?.version))) this.#read(open);
  }

  async #select(key) {
    this.#open = { key };
    this.#rows.show(this.#items);
    $('#value').replaceChildren();
    await this.#read(this.#open);
    $('#value').focus({ preventScroll: innerWidth > 1000 });
  }

  async #read(open) {
    let content, version;
    open.isReading = true;
    try {
      // The value is read through a list request, because a browser would resolve a key such as ".." in a path.
      const { items: [item] } = await this.#opened(ask('v1/kv/', { prefix: open.key, limit: 1 }));
      if (item?.key !== open.key) throw new Error('This key no longer exists.');
      version = JSON.stringify(item.version);
      content = valueOf(item, open, () => editKey(item, () => this.#list.refresh()));
    } catch (error) {
      content = [h('p', {}, error.message)];
    }
    if (open === this.#open && (!version || version !== open.version)) $('#value').replaceChildren(...content);
    [open.version, open.isReading] = [version, false];
  }
}

function valueOf(item, open, edit) {
  const content = item.base64 === undefined ? new TextEncoder().encode(item.value) : fromBase64(item.base64);
  const text = h('pre', { tabindex: '0' });
  const buttons = Object.keys(formats).map(name => h('button', { type: 'button', class: 'quiet', click: () => choose(open.format = name) }, name));
  const facts = [['Key', item.key], ['Size', bytes(content.length)], ['Type', item.contentType], ['Version', count(item.version)]].filter(([, fact]) => fact);
  choose(open.format ?? (item.base64 !== undefined ? 'Hex' : isJson(content) ? 'JSON' : 'Text'));
  const actions = h('div', { class: 'buttons' }, mayWrite() ? action('Edit value', edit) : null);
  return [h('dl', { class: 'facts' }, ...facts.flatMap(([name, fact]) => [h('dt', {}, name), h('dd', {}, fact)])), h('div', { class: 'formats', role: 'group', 'aria-label': 'Display format' }, ...buttons), text, actions];

  function choose(format) {
    for (const button of buttons) button.setAttribute('aria-pressed', String(button.textContent === format));
    try {
      const all = formats[format](format === 'Hex' ? content.subarray(0, shown / 4) : content);
      say(text, all.length > shown ? `${all.slice(0, shown)}\n…` : all);
    } catch {
      say(text, 'This value is not valid JSON.');
    }
  }
}

function isJson(content) {
  if (content[0] !== 0x7b && content[0] !== 0x5b) return false;
  try {
    return Boolean(formats.JSON(content));
  } catch {
    return false;
  }
}

function hex(content) {
  const lines = [];
  for (let at = 0; at < content.length; at += 16) {
    const some = [...content.subarray(at, at + 16)];
    lines.push(`${at.toString(16).padStart(6, '0')}  ${some.map(b => b.toString(16).padStart(2, '0')).join(' ').padEnd(48)} ${some.map(b => b > 31 && b < 127 ? String.fromCharCode(b) : '·').join('')}`);
  }
  return lines.join('\n');
}
