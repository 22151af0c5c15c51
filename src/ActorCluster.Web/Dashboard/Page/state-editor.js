// Edits a grain's state as text, because parsing it would round large numbers.
import { bodyOf, indent, send } from './api.js';
import { h, say } from './dom.js';

/** Returns a form that replaces the state only if it still has the version that the form was opened with. */
export async function stateEditor(path, grain, saved, canceled) {
  const { text, version } = await read(path, grain);
  const state = h('textarea', { name: 'state', class: 'mono', rows: Math.min(24, text.split('\n').length + 2), spellcheck: 'false', 'aria-label': 'State as JSON' }, text);
  const unknown = h('input', { type: 'checkbox' });
  const said = h('p', { role: 'alert', class: 'notice bad' });
  const save = h('button', { class: 'small' }, 'Replace state');
  return h('form', { id: 'edit-state', submit }, state, said, h('div', { class: 'buttons' },
    save,
    h('button', { type: 'button', class: 'quiet small', click: canceled }, 'Discard changes'),
    h('label', { class: 'check' }, unknown, 'Allow unknown properties, and discard stored data that JSON does not show, such as events')));

  async function submit(event) {
    event.preventDefault();
    save.disabled = true;
    const parameters = { version, 'allow-unknown': unknown.checked || undefined };
    const response = await send('PUT', `${path}/state`, parameters, { 'Content-Type': 'application/json' }, state.value).catch(() => undefined);
    if (response?.ok) return saved();
    save.disabled = false;
    say(said, response?.status === 412
      ? 'The grain has changed since you began to edit, so nothing was replaced. Copy your text, refresh, and edit again.'
      : (await bodyOf(response)).message);
  }
}

async function read(path, grain) {
  if (grain.state == null) return { text: '{}', version: JSON.stringify(grain.version) };
  const response = await send('GET', `${path}/state`, { 'enum-names': true }).catch(() => undefined);
  if (!response?.ok) throw new Error((await bodyOf(response)).message);
  // A proxy may weaken or drop the ETag. The version of the inspection is never newer than the text, so it is safe too.
  return { text: indent(await response.text()), version: response.headers.get('ETag')?.match(/\d+/)[0] ?? JSON.stringify(grain.version) };
}
