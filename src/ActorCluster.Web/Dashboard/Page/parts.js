// The elements that several views share.
import { h } from './dom.js';

/** Returns the address of a view. Its parameters are part of it, so that a page can be bookmarked and shared. */
export function hashOf(view, parameters = {}) {
  const query = String(new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)));
  return `#/${view}${query && `?${query}`}`;
}

export const kindLink = kind => h('a', { href: hashOf('grains', { kind }) }, kind);

/** The text is isolated, so that right-to-left characters in an identity cannot reorder what surrounds it. */
export const grainLink = (kind, identity, text = `${kind}/${identity}`) => h('a', { href: hashOf('grain', { kind, identity }) }, h('bdi', {}, text));

export const action = (text, click) => h('button', { type: 'button', class: 'quiet small', click }, text);

/** Wraps an asynchronous click handler, so that neither a double click nor a click before it has finished runs it again. */
export function exclusive(click) {
  let isBusy = false;
  return async event => {
    if (isBusy || event.detail > 1) return;
    isBusy = true;
    try {
      await click();
    } finally {
      isBusy = false;
    }
  };
}

export const textArea = (text, rows = Math.min(16, text.split('\n').length + 2)) => h('textarea', { class: 'mono', rows, spellcheck: 'false' }, text);

export const code = text => h('pre', { tabindex: 0 }, text);

export const note = text => h('p', { class: 'empty' }, text);

export const card = (title, ...content) => h('section', { class: 'card' }, h('h2', {}, title), ...content);

/** Lists pairs of a name and a value, except those without a value. */
export const facts = pairs =>
  h('dl', { class: 'facts' }, ...pairs.filter(([, value]) => value).flatMap(([name, value]) => [h('dt', {}, name), h('dd', {}, value)]));

/** Builds a table that does not change. A column is its name, a function that returns a cell's content, and optionally a class. */
export function table(label, items, columns) {
  const cell = item => ([, content, style], i) => h(i === 0 ? 'th' : 'td', { scope: i === 0 && 'row', class: style }, ...[content(item)].flat());
  return h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': label }, h('table', { class: 'data' },
    h('thead', {}, h('tr', {}, ...columns.map(([name, , style]) => h('th', { scope: 'col', class: style }, name)))),
    h('tbody', {}, ...items.map(item => h('tr', {}, ...columns.map(cell(item)))))));
}

/** Formats an exception with its inner exceptions, as .NET does. */
export const trace = thrown =>
  [`${thrown.type}: ${thrown.message}`, thrown.stackTrace, ...thrown.inner.map(inner => `---> ${trace(inner)}`)].filter(Boolean).join('\n');

/** Shows an exception with one line for each stack frame. */
export const stackTrace = thrown => h('pre', { tabindex: 0, class: 'frames' }, trace(thrown));

/** Fills an element with the buttons that choose the period of a view. `choose` receives the minutes. */
export function periodChoice(element, choose) {
  const buttons = [[5, '5 minutes'], [60, '1 hour']].map(([minutes, text]) =>
    h('button', { type: 'button', class: 'quiet small', 'aria-pressed': String(minutes === 60), click: ({ target }) => {
      for (const button of buttons) button.setAttribute('aria-pressed', button === target);
      choose(minutes);
    } }, text));
  element.replaceChildren(...buttons);
}
