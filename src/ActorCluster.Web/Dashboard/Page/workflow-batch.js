// Cancels, terminates, resumes or retries the instances that match a filter. A dry run selects them, and only that selection is changed.
import { bodyOf, segment, send } from './api.js';
import { Change } from './change.js';
import { decide } from './dialog.js';
import { $, h } from './dom.js';
import { action, exclusive } from './parts.js';
import { changeAll, Progress } from './progress.js';
import { visit } from './visit.js';
import { counted, list, truncate } from './words.js';
import { line } from './workflow-actions.js';
import { instanceLink, titleOf } from './workflow-parts.js';

/** The statuses to which each action applies. */
const actions = { retry: ['Failed'], resume: ['Paused'], cancel: ['Running', 'Paused'], terminate: ['NotStarted', 'Running', 'Paused'] };
const maxDryRunPages = 20;

const pathOf = name => `v1/workflows/${segment(name)}`;

async function select(name, verb, filter) {
  const selection = [];
  let after;
  for (let request = 0; request < maxDryRunPages; request++) {
    const response = await send('POST', pathOf(name), { ...filter, action: verb, dryRun: true, limit: 1000, after }).catch(() => undefined);
    const page = await bodyOf(response);
    if (!response?.ok || !page.selection) throw new Error(page.message);
    selection.push(...page.selection);
    after = page.next;
    if (!after) break;
  }
  // An instance whose status changes between two pages can appear on both.
  return { selection: [...new Map(selection.map(instance => [instance.id, instance])).values()], hasMore: Boolean(after) };
}

async function change(name, parameters, selection) {
  const { text, problem } = await new Change().send(
    once => send('POST', pathOf(name), parameters, { ...once, 'Content-Type': 'application/json' }, JSON.stringify({ selection })));
  return problem ? { problem } : {
    failures: JSON.parse(text).failures.map(({ id, message, outcome }) =>
      ({ subject: instanceLink({ workflow: name, id }, id), message: [message, h('small', {}, outcome === 'Unknown' ? 'It may have been changed.' : '')] })),
  };
}

async function confirm(name, verb, filter, done) {
  const [left, title] = [visit(), titleOf(verb.toUpperCase())];
  const progress = () => new Progress($('#batch-report'), `${title} instances of ${name}`);
  const { selection, hasMore, error } = await select(name, verb, filter).catch(error => ({ error }));
  if (left.aborted) return;
  if (error) return progress().end(error.message, false);
  if (selection.length === 0) return progress().end(`No matching instance has a status to which “${verb}” applies.`, true);
  const reason = verb === 'terminate' ? line() : undefined;
  const question = `${title} ${counted(selection.length, 'instance')} of ${name}: ${list(selection.map(({ id }) => truncate(id, 60)))}?`;
  decide(hasMore ? `${question} More instances match, so repeat the action afterward.` : question, null, async () => {
    const parameters = { action: verb, reason: reason?.value };
    await changeAll(progress(), selection, { noun: 'instance', groupSize: 100, change: group => change(name, parameters, group) });
    if (!left.aborted) done();
  }, { fields: reason && { Reason: reason } });
}

/** Returns the buttons of the actions that apply to a filter. An empty filter has none. */
export function batchActions(name, filter, done) {
  if (!Object.values(filter).some(Boolean)) return [];
  return Object.entries(actions).filter(([, statuses]) => !filter.status || statuses.includes(filter.status)).map(([verb]) =>
    action(`${titleOf(verb.toUpperCase())} all matching`, exclusive(() => confirm(name, verb, filter, done))));
}
