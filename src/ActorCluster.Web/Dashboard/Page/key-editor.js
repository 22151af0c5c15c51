// Replaces the value of a key, and keeps its content type, its lease and its expiry.
import { segment, send } from './api.js';
import { NotSent } from './change.js';
import { decide } from './dialog.js';
import { textArea } from './parts.js';

/** A text area turns every line break into LF, so it can hold only a text with one kind of them. */
function formOf({ value, base64 }) {
  const encode = text => new TextEncoder().encode(text);
  if (value?.includes('\r') === false) return { label: 'Value', text: value, encode };
  if (value && !/\r(?!\n)|(?<!\r)\n/.test(value)) return { label: 'Value', text: value, encode: text => encode(text.replaceAll('\n', '\r\n')) };
  return { label: 'Value (Base64)', text: base64 ?? btoa(Array.from(encode(value), byte => String.fromCharCode(byte)).join('')), encode: fromBase64 };
}

export function fromBase64(text) {
  try {
    return Uint8Array.from(atob(text), character => character.charCodeAt(0));
  } catch {
    throw new Error('The value is not valid Base64.');
  }
}

/** A write replaces the lease and the time to live, so it must repeat them. */
async function lifetimeOf(path) {
  const response = await send('HEAD', path).catch(() => undefined);
  if (response?.status === 404) throw new NotSent('This key no longer exists.');
  if (!response?.ok) throw new NotSent('The expiry of the key cannot be read, so the value was not sent. Try again.');
  const [lease, ttlMs] = [response.headers.get('X-Lease'), response.headers.get('X-TTL-Ms')];
  return lease ? { lease: decodeURIComponent(lease) } : { ttl: ttlMs ? `${ttlMs}ms` : undefined };
}

export function editKey(item, done) {
  const { label, text, encode } = formOf(item);
  const value = textArea(text);
  let lifetime; // A retry must be the same request.
  decide(`Replace the value of ${item.key}?`, once => {
    const [path, body] = [`v1/kv/${segment(item.key)}`, encode(value.value)];
    const headers = { ...once, 'If-Match': `"${JSON.stringify(item.version)}"`, ...item.contentType && { 'Content-Type': item.contentType } };
    return (async () => send('PUT', path, lifetime ??= await lifetimeOf(path), headers, body))();
  }, done, { fields: { [label]: value }, conflict: 'The key has changed since you began to edit. Copy your text, and edit it again.' });
}
