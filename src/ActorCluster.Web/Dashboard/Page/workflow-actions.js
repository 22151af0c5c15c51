// The dialogs that change an instance, which is identified by its `name` and `id`.
import { segment, send } from './api.js';
import { decide } from './dialog.js';
import { h } from './dom.js';
import { hashOf, textArea } from './parts.js';
import { pathOf } from './workflow-parts.js';

export const line = value => h('input', { value, autocomplete: 'off', spellcheck: 'false' });
const json = () => textArea('{}', 6);

function required(input, what) {
  if (!input.value) throw new Error(`Enter ${what}.`);
  return input.value;
}

/** `build` returns the path, the body and the query. */
function change(question, fields, build, done) {
  decide(question, once => {
    const [path, body, parameters] = build();
    return send('POST', path, parameters, { ...once, 'Content-Type': 'application/json' }, body);
  }, done, { fields });
}

export function start(instance) {
  const id = line(instance.id);
  const input = json();
  const businessKey = line();
  const reuse = h('select', {}, h('option', { value: '' }, 'keep it'), h('option', { value: 'true' }, 'replace it'));
  const fields = { ID: id, 'Input (JSON)': input, 'Business key (optional)': businessKey, 'If an instance with this ID has ended': reuse };
  const chosen = () => ({ name: instance.name, id: required(id, 'an ID') });
  change(`Start an instance of ${instance.name}?`, fields,
    () => [`${pathOf(chosen())}/start`, input.value, { businessKey: businessKey.value, reuseId: reuse.value }],
    () => location.hash = hashOf('workflow', chosen()));
}

export function signal(instance, awaited) {
  const name = line(awaited?.name);
  const value = json();
  const key = line(awaited?.key);
  change(`Send a signal to ${instance.id}?`, { 'Signal type': name, 'Value (JSON)': value, 'Correlation key (optional)': key },
    () => [`${pathOf(instance)}/signal/${segment(required(name, 'the type of the signal'))}`, value.value, { key: key.value }]);
}

export function removeSignal(instance, { number, name }) {
  decide(`Remove signal ${number} (${name})? The workflow will not receive it.`, () => send('DELETE', `${pathOf(instance)}/signals/${number}`));
}

/** `show` receives the name of the type and the text of the response. */
function call(route, question, instance, show) {
  const name = line();
  const value = json();
  change(question, { [`Type of the ${route}`]: name, 'Value (JSON)': value },
    () => [`${pathOf(instance)}/${route}/${segment(required(name, `the type of the ${route}`))}`, value.value],
    text => show(name.value, text));
}

export const query = (instance, show) => call('query', `Query ${instance.id}? This changes nothing.`, instance, show);

export const update = (instance, show) => call('update', `Submit an update to ${instance.id}?`, instance, show);

export function cancel(instance) {
  change(`Cancel ${instance.id}? Its code is notified, and can compensate.`, {}, () => [`${pathOf(instance)}/cancel`]);
}

export function terminate(instance) {
  const reason = line();
  change(`Terminate ${instance.id} and its children? Their code does not run, so it cannot compensate.`, { Reason: reason },
    () => [`${pathOf(instance)}/terminate`, JSON.stringify({ reason: reason.value })]);
}

export function resume(instance) {
  change(`Resume ${instance.id}? It pauses again unless the cause is fixed.`, {}, () => [`${pathOf(instance)}/resume`]);
}

export function retry(instance) {
  change(`Retry ${instance.id}? Only its failed operations run again.`, {}, () => [`${pathOf(instance)}/retry`]);
}

export function restart(instance, operation, title) {
  change(`Restart ${instance.id} from “${title}”? That operation and all later ones run again, and nothing is undone.`, {},
    () => [`${pathOf(instance)}/restart`, JSON.stringify({ operation })]);
}
