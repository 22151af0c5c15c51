// Calls a method of a grain, with its arguments as JSON.
import { ask, segment, send } from './api.js';
import { decide } from './dialog.js';
import { h } from './dom.js';
import { mayWrite } from './operator.js';
import { textArea } from './parts.js';
import { visit } from './visit.js';

/** Returns a value that shows the shape of a JSON schema. */
function exampleOf(schema, depth = 3) {
  if (schema?.enum) return schema.enum[0];
  const types = [schema?.type].flat();
  if (types.includes('object')) {
    return Object.fromEntries(Object.entries(depth > 0 && schema.properties || {}).map(([name, member]) => [name, exampleOf(member, depth - 1)]));
  }
  return [['array', []], ['boolean', false], ['integer', 0], ['number', 0], ['string', '']].find(([type]) => types.includes(type))?.[1] ?? null;
}

/** `done` receives the name of the method and its reply. */
export async function callMethod(kind, identity, done) {
  const left = visit();
  const { kinds } = await ask('v1/grains');
  if (left.aborted) return;
  const all = kinds.find(row => row.kind === kind)?.methods;
  if (!all) throw new Error(`This node lacks the code of ${kind}. Open the dashboard of a node that has it.`);
  const methods = all.filter(method => !method.stream && (method.readOnly || mayWrite()));
  if (methods.length === 0) throw new Error(`The kind ${kind} has no method that you can call from here.`);

  const body = textArea('', 6);
  const suggest = () => body.value = JSON.stringify(exampleOf(methods[choice.selectedIndex].takes) ?? {}, null, 2);
  const choice = h('select', { change: suggest }, ...methods.map(({ name, readOnly }) => h('option', { value: name }, readOnly ? `${name} (read-only)` : name)));
  suggest();
  decide(
    `Call ${kind}/${identity}? This activates the grain and runs its code.`,
    once => send('POST', `v1/grains/${segment(kind)}/${segment(identity)}/${segment(choice.value)}`, {}, { ...once, 'Content-Type': 'application/json' }, body.value),
    reply => done(choice.value, reply),
    { fields: { Method: choice, 'Arguments (JSON)': body } });
}
