// One instance of a workflow: its status, input, result, actions and timeline. The view follows the instance while it is open.
import { $, fill, h, say } from './dom.js';
import { action, card, code, facts, hashOf, note } from './parts.js';
import { Poll } from './poll.js';
import { Timeline } from './timeline.js';
import { bytes, count, day } from './words.js';
import { cancel, query, resume, retry, signal, start, terminate, update } from './workflow-actions.js';
import { History } from './workflow-history.js';
import { Inspection } from './workflow-inspection.js';
import { instanceLink, statusOf, valueOf } from './workflow-parts.js';
import { Reply } from './workflow-reply.js';

function actionsOf(instance, history, reply) {
  const { status } = history.state;
  const awaited = () => history.rows.findLast(row => row.isOpen && row.first.kind === 'SIGNAL')?.first;
  const all = [
    ['Start', ['NOT_STARTED'], () => start(instance)],
    ['Resume', ['PAUSED'], () => resume(instance)],
    ['Retry', ['FAILED'], () => retry(instance)],
    ['Update', ['RUNNING'], () => update(instance, (name, text) => reply.showUpdate(instance, name, text))],
    ['Signal', ['NOT_STARTED', 'RUNNING', 'PAUSED'], () => signal(instance, awaited())],
    ['Cancel', ['RUNNING', 'PAUSED'], () => cancel(instance)],
    ['Terminate', ['NOT_STARTED', 'RUNNING', 'PAUSED'], () => terminate(instance)],
  ];
  const changes = all.filter(([, statuses]) => statuses.includes(status)).map(([text, , run]) => action(text, run));
  for (const button of changes) button.classList.add('writes-only');
  return [status === 'NOT_STARTED' ? null : action('Query', () => query(instance, (name, text) => reply.showQuery(name, text))), ...changes];
}

function cardsOf({ state, rows }) {
  const input = rows[0]?.first.value;
  const end = rows.findLast(({ first }) => first.type === 'ENDED' && !first.isDiscarded)?.first;
  const summary = facts([
    ['Status', statusOf(state.status)],
    ['Since', state.statusMs > 0 && day(Number(state.statusMs))],
    ['Started', state.startedMs > 0 && day(Number(state.startedMs))],
    ['Version', state.version],
    ['Business key', state.businessKey && h('bdi', {}, state.businessKey)],
    ['Parent', state.parent && instanceLink(state.parent)],
    ['Entries', `${count(state.entries)} (${bytes(Number(state.bytes))})`],
    end ? ['Unconsumed signals', end.unconsumedSignals] : ['Buffered signals', state.signals],
    ['Cancellation', state.isCancelRequested && 'Requested'],
  ]);
  return [
    card('Summary', summary),
    card('Input', input ? valueOf(input) : note('The instance has not started.')),
    state.reason ? card('Reason', code(state.reason)) : card('Result', end?.value ? valueOf(end.value) : note('There is no result.')),
    state.customStatus ? card('Custom status', valueOf(state.customStatus)) : null,
  ];
}

export class Workflow {
  #poll = new Poll(1000);
  #timeline = new Timeline();
  #reply = new Reply();
  #history;

  enter(parameters) {
    const instance = { name: parameters.get('name') ?? '', id: parameters.get('id') ?? '' };
    const history = this.#history = new History(instance);
    const inspection = new Inspection(instance);
    const list = h('a', { href: hashOf('workflows', { name: instance.name }) }, instance.name);
    $('#workflow h1').replaceChildren(list, ' / ', h('bdi', {}, instance.id));
    say($('#workflow-said'), '');
    fill($('#workflow-actions'), null, () => []);
    fill($('#workflow-cards'), null, () => []);
    inspection.draw();
    this.#timeline.reset(instance, history);
    if (!instance.name || !instance.id) return say($('#workflow-said'), 'The address lacks the name of a workflow or the ID of an instance.');
    this.#poll.start(
      () => this.#read(history).then(() => inspection.read(history.state)),
      () => this.#show(instance, history, inspection),
      error => say($('#workflow-said'), error.message));
  }

  leave() {
    this.#poll.stop();
    this.#reply.clear();
    this.#history = undefined;
  }

  /** Reads up to the length that the first page reports, so that a busy instance is shown too. A long history is drawn as it arrives. */
  async #read(history) {
    await history.readPage();
    const length = history.state.entries;
    while (history === this.#history && history.length < Math.min(length, history.state.entries)) {
      say($('#workflow-said'), `Reading entry ${count(history.length + 1)} of ${count(length)} …`);
      // A restart empties the history. The earlier rows stay until new ones replace them, so that they remain expanded.
      if (history.length > 0) this.#timeline.draw();
      await history.readPage();
    }
  }

  #show(instance, history, inspection) {
    say($('#workflow-said'), '');
    fill($('#workflow-actions'), history.state.status, () => actionsOf(instance, history, this.#reply));
    fill($('#workflow-cards'), [history.state, history.length], () => cardsOf(history));
    inspection.draw();
    this.#timeline.draw();
  }
}
