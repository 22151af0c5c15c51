// The actions that are available to a signed-in operator.
import { bodyOf, send } from './api.js';
import { $, h, say } from './dom.js';

let isOperator = false;

/** Shows the operator's name and enables the operator controls. */
export function operates(name) {
  isOperator = true;
  document.body.classList.add('operates');
  say($('#operator'), `Operator ${name}`);
}

/** Returns whether the user may change grains: an operator, or any visitor of a cluster without tokens. */
export const mayRepair = () => document.body.classList.contains('may-repair');

/** Returns the action buttons for a member, or none if the user is not an operator. */
export function choicesFor(member, state) {
  if (!isOperator) return [];
  const choice = (text, what, question) => h('button', { type: 'button', class: 'quiet small', click: () => decide(question, () => operate({ do: what, member })) }, text);
  return {
    Up: () => [choice('Drain', 'drain', `Drain ${member}? It leaves the cluster permanently: its partitions move to other members, and then its process exits.`)],
    Leaving: () => [choice('Keep', 'stay', `Cancel the drain and keep ${member} as a member?`)],
    Unreachable: () => [choice('Remove', 'remove', `Remove ${member}? Its partitions move to other members. If it returns, it joins as a new member.`)],
    Removed: () => [choice('Give up', 'remove', `Give up ${member}? Partitions that have no other member for its replicas continue with fewer, and tolerate fewer failures.`)],
  }[state]?.() ?? [];
}

/** Returns a leadership transfer button for each follower of a partition. */
export function leadersFor(partition, followers) {
  if (!isOperator) return [];
  return followers.map(member => h('button', { type: 'button', class: 'quiet small', click: () => decide(`Transfer the leadership of partition ${partition} to ${member}? This takes a few seconds at most.`, () => operate({ do: 'lead', member, partition })) }, `Make ${member} leader`));
}

const operate = order => send('POST', 'dashboard/operate', order);

/** Sends a request after the user confirms it. `done` receives the response if the request succeeds. `fields` follow the question. */
export function decide(question, request, done, fields = []) {
  const said = h('p', { role: 'alert', class: 'bad' });
  const dialog = h('dialog', { 'aria-label': 'Are you sure?' }, h('p', {}, question), ...fields, said, h('div', { class: 'buttons' },
    h('button', { type: 'button', click: confirm }, 'Yes'),
    h('button', { type: 'button', class: 'quiet', click: () => dialog.close() }, 'No')));
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();

  async function confirm() {
    if (dialog.ariaBusy) return; // A double click must not fire a reminder twice.
    let answer;
    try {
      dialog.ariaBusy = 'true';
      answer = await request().catch(() => undefined);
    } catch (error) {
      return say(said, error.message); // The request could not be built.
    } finally {
      dialog.ariaBusy = null;
    }
    if (answer?.ok) {
      dialog.close();
      await done?.(answer);
    } else say(said, (await bodyOf(answer)).message);
  }
}
