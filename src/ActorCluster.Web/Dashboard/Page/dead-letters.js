// The dead letters of the cluster, and the deliveries that are delayed. Operators inspect, retry and discard letters here.
import { ask, newestOnly, segment, send } from './api.js';
import { Change } from './change.js';
import { decide } from './dialog.js';
import { $, h, LiveTable, say } from './dom.js';
import { action, code, facts, grainLink, trace } from './parts.js';
import { Poll } from './poll.js';
import { changeAll, Progress } from './progress.js';
import { visit } from './visit.js';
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

const retry = { verb: 'Retry', send: id => send('POST', `${path}/${id}/retry`), effect: "Each is a new call, so the handler's earlier effects may repeat." };
const discard = { verb: 'Discard', send: id => send('DELETE', `${path}/${id}`), effect: 'They will never take effect.' };

export class DeadLetters {
  #summaries = new Poll(3000);
  #pages = new Poll(3000);
  #newestLetter = newestOnly();
  #kind = '';
  #after;
  #page = { letters: [] };
  #inspected;
  #rows = new LiveTable($('#letter-rows'), letter => letter.id, [
    { name: 'Receiver', cell: letter => letter, make: letter => [
      h('input', { type: 'checkbox', value: letter.id, 'aria-label': `Select the letter for ${receiver(letter)}` }),
      h('button', { type: 'button', class: 'pick', click: () => this.#inspect(letter.id) }, receiver(letter)),
      h('small', {}, `${shortName(letter.method)}, ${origin(letter)}`),
    ] },
    { name: 'Last error', cell: letter => [truncate(letter.error), day(letter.lastFailedMs) + (letter.wasRetried ? ', after a retry' : '')], make: ([error, at]) => [error, h('small', {}, at)] },
    { name: 'Attempts', class: 'number', cell: letter => count(letter.attempts) },
    { name: 'Actions', class: 'actions', cell: letter => letter, make: letter => [
      action('Retry', () => this.#change(
        `Deliver this to ${receiver(letter)} again? It is a new call, so the handler's earlier effects may repeat.`, retry, letter)),
      action('Discard', () => this.#change(`Discard this dead letter for ${receiver(letter)}? It will never take effect.`, discard, letter)),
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
      this.#open(event.target.elements.kind.value);
    });
    $('#more-letters').addEventListener('click', () => this.#open(this.#kind, this.#page.next));
    $('#letter-rows').addEventListener('change', () => this.#showSelection());
    $('#all-letters').addEventListener('change', ({ target }) => {
      for (const box of this.#boxes) box.checked = target.checked;
      this.#showSelection();
    });
    $('#retry-letters').addEventListener('click', () => this.#changeSelected(retry));
    $('#discard-letters').addEventListener('click', () => this.#changeSelected(discard));
  }

  enter(parameters) {
    this.#open($('#list-letters').elements.kind.value = parameters.get('kind') ?? '');
    if (parameters.has('id')) this.#inspect(parameters.get('id'));
  }

  leave() {
    this.#summaries.stop();
    this.#pages.stop();
  }

  get #boxes() { return [...document.querySelectorAll('#letter-rows input')]; }

  get #selected() {
    const ids = new Set(this.#boxes.filter(box => box.checked).map(box => box.value));
    return this.#page.letters.filter(letter => ids.has(letter.id));
  }

  #open(kind, after) {
    [this.#kind, this.#after] = [kind, after];
    $('#letter').hidden = true;
    this.#showPage({ letters: [] }, '');
    this.#refresh();
  }

  /** The view follows the queue, because a retried letter that fails again returns later, with a new ID. */
  #refresh() {
    const after = this.#after;
    this.#summaries.start(() => ask(`${path}/summary`), summary => this.#showSummary(summary), error => say($('#letters-summary'), error.message));
    this.#pages.start(
      () => ask(path, { kind: this.#kind, after }),
      page => this.#showPage(page, page.letters.length > 0 ? '' : after ? 'There are no more dead letters.' : 'There are no dead letters to show.'),
      error => this.#showPage({ letters: [] }, error.message));
  }

  #showSummary(summary) {
    const full = (what, partitions) => partitions.length > 0 ? ` The ${what} is full in partitions ${list(partitions.map(String))}.` : '';
    say($('#letters-summary'), `The cluster has ${counted(summary.deadLetters, 'dead letter')} (${bytes(summary.deadLetterBytes)}).`
      + full('queue', summary.fullQueues) + full('backlog', summary.fullBacklogs));
    this.#delayed.show(summary.delayed);
    $('#delayed').hidden = summary.delayed.length === 0;
  }

  #showPage(page, message) {
    const isListed = ({ letters }) => letters.some(letter => letter.id === this.#inspected);
    if (isListed(this.#page) && !isListed(page)) $('#letter').hidden = true;
    this.#page = page;
    say($('#letters-said'), message);
    this.#rows.show(page.letters);
    $('#letter-rows').parentElement.hidden = $('#letter-actions').hidden = page.letters.length === 0;
    $('#more-letters').hidden = !page.next;
    this.#showSelection();
  }

  #showSelection() {
    const { length } = this.#selected, all = $('#all-letters');
    all.checked = length > 0 && length === this.#page.letters.length;
    all.indeterminate = length > 0 && !all.checked;
    $('#retry-letters').disabled = $('#discard-letters').disabled = length === 0;
  }

  async #inspect(id) {
    const card = $('#letter');
    this.#inspected = id;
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

  #change(question, operation, { id }) {
    decide(question, () => operation.send(id), () => this.#refresh());
  }

  #changeSelected({ verb, send, effect }) {
    const [letters, left] = [this.#selected, visit()];
    const change = async ([{ id, kind, identity }]) => {
      const { problem } = await new Change().send(() => send(id));
      return { failures: problem ? [{ subject: grainLink(kind, identity), message: problem }] : [] };
    };
    const receivers = list([...new Set(letters.map(letter => truncate(receiver(letter), 60)))]);
    decide(`${verb} ${counted(letters.length, 'dead letter')} for ${receivers}? ${effect}`, null, async () => {
      // One at a time, so that a receiver gets its letters in the order of the list.
      await changeAll(new Progress($('#letters-report'), `${verb} dead letters`), letters, { noun: 'letter', groupSize: 1, change });
      if (!left.aborted) this.#refresh();
    });
  }
}
