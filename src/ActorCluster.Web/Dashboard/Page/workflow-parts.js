// The addresses and elements that the views of workflows share.
import { indent, segment } from './api.js';
import { h } from './dom.js';
import { code, hashOf } from './parts.js';
import { count, span } from './words.js';

export const pathOf = ({ name, id }) => `v1/workflows/${segment(name)}/${segment(id)}`;

export const instanceLink = ({ workflow, id }, text = `${workflow}/${id}`) =>
  h('a', { href: hashOf('workflow', { name: workflow, id }) }, h('bdi', {}, text));

/** Converts "NotStarted" and "NOT_STARTED" to "Not started". */
export const titleOf = name => name[0] + name.slice(1).replace(/_|(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase();

export const statusOf = status => h('span', { class: `state ${titleOf(status)}` }, titleOf(status));

/** Stored JSON escapes every character outside ASCII. This shows them as they were typed, and leaves numbers untouched. */
export const readable = json => json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"/g, text => JSON.stringify(JSON.parse(text)));

export const join = (...parts) => parts.filter(Boolean).join(' · ');

/** "tenant/acme (5 at a time)" */
export function limitOf({ name, key, concurrency, rate, periodMs }) {
  const rules = [concurrency && `${count(concurrency)} at a time`, rate && `${count(rate)} per ${span(Number(periodMs))}`];
  return `${name}${key && `/${key}`} (${rules.filter(Boolean).join(', ')})`;
}

/** Names the key of an entry, which for an update is its ID. */
export const keyOf = ({ kind, key }) => key && `${kind === 'UPDATE' ? 'ID' : 'key'} ${key}`;

/** The detail of an error includes its inner exceptions, unless it was truncated. */
export const errorOf = ({ detail, message, inner = [] }) => [
  detail || message,
  ...inner.filter(error => !detail.includes(error.message)).map(error => `---> ${error.types[0]}: ${error.message}`),
].join('\n');

export function valueOf(json) {
  try {
    return code(readable(indent(json)));
  } catch {
    return code(json); // A rejected signal may not be JSON.
  }
}
