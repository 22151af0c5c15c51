// The dead letters of the cluster, and the deliveries that are delayed. Operators inspect, retry and discard letters here.
import { ask, newestOnly, segment, send } from './api.js';
import { $, h, LiveTable, say } from './dom.js';
import { decide } from './operator.js';
import { action, code, facts, grainLink, trace } from './parts.js';
import { bytes, count, counted, day, list, truncate } from './words.js';

const path = 'v1/dead-letters';
const reasons = {
  AwaitsDeployment: 'Waiting for a deployment',
  HandlerFails: 'The handler is failing',
  QueueFull: 'The dead-letter queue is full',
  Unavailable: 'The receiver is unavailable',
  TimeZoneMissing: 'The leader lacks the time zone',
  SlowReceiver: 'The receiver is slower than its senders',
};

const receiver = letter => `${letter.kind}/${letter.identity}`;
const origin = letter => letter.reminder ? `reminder “${letter.reminder}”` : `sent by ${letter.senderKind}/${letter.senderIdentity}`;
const shortName = method => method.split(/[./]/).at(-1);
const block = (title, text) => [h('h3', {}, title), code(text)];

export class DeadLetters {
  #newestSummary = newestOnly();
  #newestPage = newestOnly();
  #newestLetter = newestOnly();
  #after;
  #next;
  #rows = new LiveTable($('#letter-rows'), letter => letter.id, [
    { name: 'Receiver', cell: letter => letter, make: letter => [
      h('button', { type: 'button', class: 'pick', click: () => this.#inspect(letter.id) }, receiver(letter)),
      h('small', {}, `${shortName(letter.method)}, ${origin(letter)}`),
    ] },
    { name: 'Last error', cell: letter => [truncate(letter.error), day(letter.lastFailedMs)], make: ([error, at]) => [error, h('small', {}, at)] },
    { name: 'Attempts', class: 'number', cell: letter => count(letter.attempts) },
    { name: 'Actions', class: 'actions', cell: letter => letter, make: letter => [
      action('Retry', () => this.#change(
        `Deliver this to ${receiver(letter)} again? It is a new call, so the handler's earlier effects may repeat.`, 'POST', `${letter.id}/retry`)),
      action('Discard', () => this.#change(`Discard this dead letter for ${receiver(letter)}? It will never take effect.`, 'DELETE', letter.id)),
    ] },
  ]);
  #delayed = new LiveTable($('#delayed-rows'), group => JSON.stringify([group.reason, group.kind, group.method]), [
    { name: 'Kind', cell: group => group.kind },
    { name: 'Method', cell: group => group.method },
    { name: 'Reason', cell: group => reasons[group.reason] ?? group.reason },
    { name: 'Messages', class: 'number', cell: group => count(group.messages) },
    { name: 'Reminders', class: 'number', cell: group => count(group.reminders) },
    { name: 'Since', cell: group => day(group.sinceMs) },
  ]);

  constructor() {
    $('#list-letters').addEventListener('submit', event => {
      event.preventDefault();
      this.enter();
    });
    $('#more-letters').addEventListener('click', () => this.#list(this.#next));
  }

  async enter(parameters) {
    if (parameters) $('#list-letters').elements.kind.value = parameters.get('kind') ?? '';
    await Promise.all([this.#summarize(), this.#list()]);
    if (parameters?.has('id')) await this.#inspect(parameters.get('id'));
  }

  async #summarize() {
    try {
      const summary = await this.#newestSummary(ask(`${path}/summary`));
      const full = (what, partitions) => partitions.length > 0 ? ` The ${what} is full in partitions ${list(partitions.map(String))}.` : '';
      say($('#letters-summary'), `The cluster has ${counted(summary.deadLetters, 'dead letter')} (${bytes(summary.deadLetterBytes)}).`
        + full('queue', summary.fullQueues) + full('backlog', summary.fullBacklogs));
      this.#delayed.show(summary.delayed);
      $('#delayed').hidden = summary.delayed.length === 0;
    } catch (error) {
      say($('#letters-summary'), error.message);
    }
  }

  async #list(after) {
    let page = { letters: [] };
    try {
      page = await this.#newestPage(ask(path, { kind: $('#list-letters').elements.kind.value, after }));
      say($('#letters-said'), page.letters.length > 0 ? '' : after ? 'There are no more dead letters.' : 'There are no dead letters to show.');
    } catch (error) {
      say($('#letters-said'), error.message);
    }
    [this.#after, this.#next] = [after, page.next];
    this.#rows.show(page.letters);
    $('#letter-rows').parentElement.hidden = page.letters.length === 0;
    $('#more-letters').hidden = !page.next;
    $('#letter').hidden = true;
  }

  async #inspect(id) {
    const card = $('#letter');
    try {
      const letter = await this.#newestLetter(ask(`${path}/${segment(id)}`));
      const details = [
        ['Id', letter.id],
        ['Method', letter.method],
        ['Origin', origin(letter) + (letter.dueMs ? `, due ${day(letter.dueMs)}` : '')],
        ['Attempts', `${count(letter.attempts)}, from ${day(letter.firstFailedMs)} to ${day(letter.lastFailedMs)}`
          + (letter.wasRetried ? ', after an operator retried it' : '')],
        ['Error', `${letter.code}: ${letter.error}`],
        ...letter.traceParent ? [['Trace', letter.traceParent]] : [],
      ];
      card.replaceChildren(
        h('h2', {}, grainLink(letter.kind, letter.identity)),
        facts(details),
        ...'arguments' in letter ? block('Arguments', JSON.stringify(letter.arguments, null, 2)) : [],
        ...letter.argumentsBase64 ? block('Arguments (Base64)', letter.argumentsBase64) : [],
        ...letter.exception ? block('Exception', trace(letter.exception)) : []);
    } catch (error) {
      card.replaceChildren(h('p', { class: 'bad' }, error.message));
    }
    card.hidden = false;
    card.focus();
  }

  #change(question, method, target) {
    decide(question, () => send(method, `${path}/${target}`), () => Promise.all([this.#summarize(), this.#list(this.#after)]));
  }
}
