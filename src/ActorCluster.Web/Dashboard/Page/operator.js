// The actions that are available to a signed-in operator.
import { send } from './api.js';
import { decide } from './dialog.js';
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

/** Returns whether the user has more than the reader role. */
export const mayWrite = () => document.body.classList.contains('may-write');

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
  return followers.map(member => h('button', { type: 'button', class: 'quiet small', click: () => decide(`Transfer the leadership of partition ${partition} to ${member}? This takes a few seconds at most.`, () => operate({ do: 'lead', member, partition })) }, `Make ${member} leader of ${partition}`));
}

const operate = order => send('POST', 'dashboard/operate', order);
