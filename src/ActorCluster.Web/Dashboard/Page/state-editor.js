// Edits a grain's state as text, because parsing it would round large numbers.
import { bodyOf, indent, send } from './api.js';
import { Change } from './change.js';
import { h, say } from './dom.js';
import { announceOutcome, visit } from './visit.js';

const conflict = 'The grain has changed since you began to edit. Copy your text, discard your changes, and edit again.';

/** Returns a form that replaces the state only if it still has the version that the form was opened with. */
export async function stateEditor(path, grain, saved, canceled) {
  const [left, change] = [visit(), new Change()];
  const { text, version } = await read(path, grain);
  const state = h('textarea', { name: 'state', class: 'mono', rows: Math.min(24, text.split('\n').length + 2), spellcheck: 'false', 'aria-label': 'State as JSON' }, text);
  const unknown = h('input', { type: 'checkbox' });
  const said = h('p', { role: 'alert', class: 'notice bad' });
  const form = h('form', { id: 'edit-state', submit, input: () => change.edited() }, state, said, h('div', { class: 'buttons' },
    h('button', { class: 'small' }, 'Replace state'),
    h('button', { type: 'button', class: 'quiet small', click: canceled }, 'Discard changes'),
    h('label', { class: 'check' }, unknown, 'Allow unknown properties, and discard stored data that JSON does not show, such as events')));
  return form;

  async function submit(event) {
    event.preventDefault();
    for (const control of form.elements) control.disabled = true;
    const parameters = { version, 'allow-unknown': unknown.checked || undefined };
    const { problem } = await change.send(
      once => send('PUT', `${path}/state`, parameters, { ...once, 'Content-Type': 'application/json' }, state.value), conflict);
    if (left.aborted) return announceOutcome(`Replace the state of ${grain.kind}/${grain.identity}:`, problem);
    if (!problem) return saved();
    for (const control of form.elements) control.disabled = false;
    say(said, problem);
    state.focus();
  }
}

async function read(path, grain) {
  if (grain.state == null) return { text: '{}', version: JSON.stringify(grain.version) };
  const response = await send('GET', `${path}/state`, { 'enum-names': true }).catch(() => undefined);
  if (!response?.ok) throw new Error((await bodyOf(response)).message);
  // A proxy may weaken or drop the ETag. The version of the inspection is never newer than the text, so it is safe too.
  return { text: indent(await response.text()), version: response.headers.get('ETag')?.match(/\d+/)[0] ?? JSON.stringify(grain.version) };
}
