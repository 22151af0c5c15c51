// Inspects and repairs one grain. Only a call activates it, so the rest also works for a grain that cannot activate.
import { ask, indent, newestOnly, segment, send } from './api.js';
import { collectionsCard } from './collections.js';
import { decide } from './dialog.js';
import { $, h, say } from './dom.js';
import { callMethod } from './grain-call.js';
import { eraseGrain } from './grain-erasure.js';
import { mayRepair } from './operator.js';
import { action, card, code, exclusive, facts, grainLink, hashOf, kindLink, note, stackTrace, table } from './parts.js';
import { stateEditor } from './state-editor.js';
import { markRead, visit } from './visit.js';
import { bytes, count, day, methodName, span, truncate } from './words.js';

const callOf = call => [methodName(call.method), h('small', { class: 'mono' }, truncate(JSON.stringify(call.arguments ?? undefined) ?? ''))];
const scheduleOf = reminder => reminder.cron ? `${reminder.cron} (${reminder.timeZone})` : reminder.periodMs ? `every ${span(reminder.periodMs)}` : 'once';

export class Grain {
  #newest = newestOnly();
  #kind;
  #identity;

  /** The open editor of the state. It stays when the rest of the page is read again. */
  #editor;

  get #name() { return `${this.#kind}/${this.#identity}`; }

  get #path() { return `v1/kinds/${segment(this.#kind)}/grains/${segment(this.#identity)}`; }

  enter(parameters) {
    [this.#kind, this.#identity] = [parameters.get('kind') ?? '', parameters.get('identity') ?? ''];
    $('#grain h1').replaceChildren(h('a', { href: hashOf('grains') }, 'Grains'), ' / ', kindLink(this.#kind), ' / ', h('bdi', {}, this.#identity));
    for (const id of ['#grain-cards', '#grain-actions', '#grain-said', '#grain-reply']) $(id).replaceChildren();
    this.#editor = undefined;
    return this.#load();
  }

  async #load(done = '') {
    const refresh = action('Refresh', () => this.#load());
    let grain, place;
    try {
      [grain, place] = await this.#newest(this.#read());
    } catch (error) {
      $('#grain-actions').replaceChildren(refresh);
      return this.#say(`${done} ${error.message}`.trim(), false);
    }
    $('#grain-actions').replaceChildren(refresh, this.#opener('Call a method', () => this.#call()), ...mayRepair()
      ? [this.#repair('Deactivate', `Deactivate ${this.#name}? The next call loads it again.`, 'POST', () => 'deactivate', 'The grain was deactivated.'),
        this.#opener('Erase', left => this.#erase(left))]
      : []);
    $('#grain-cards').replaceChildren(
      h('div', {}, this.#stateCard(grain), exceptionCard(grain), collectionsCard(this.#path, grain.collections), this.#remindersCard(grain), sendsCard(grain), lettersCard(grain)),
      detailsCard(grain, place));
    this.#say(done, true);
    markRead('grain');
  }

  /** A kind that no node hosts has no placement, but its stored grains can still be inspected. */
  async #read() {
    if (!this.#kind || !this.#identity) throw new Error('This address lacks the kind or the identity of a grain.');
    return Promise.all([ask(this.#path, { 'enum-names': true }), ask(`v1/grains/${segment(this.#kind)}/${segment(this.#identity)}`).catch(error => ({ why: error.message }))]);
  }

  #say(text, isGood) {
    $('#grain-said').classList.toggle('done', isGood);
    say($('#grain-said'), text);
  }

  #repair(text, question, method, target, done, parameters) {
    return action(text, () => decide(question, once => send(method, `${this.#path}/${target()}`, parameters, once), () => this.#load(done)));
  }

  /** Returns a button that must read something before it opens a form. */
  #opener(text, open) {
    const left = visit();
    return action(text, exclusive(() => open(left).catch(error => left.aborted || this.#say(error.message, false))));
  }

  #call() {
    return callMethod(this.#kind, this.#identity, (method, reply) => {
      $('#grain-reply').replaceChildren(card(`Reply of ${method}`, code(indent(reply || 'null'))));
      return this.#load();
    });
  }

  /** An open editor would still show the erased state, and could store it again. */
  #erase(left) {
    return eraseGrain(this.#kind, this.#identity, left, receipt => {
      this.#editor = undefined;
      $('#grain-reply').replaceChildren(receipt);
      return this.#load('The grain was erased.');
    });
  }

  async #edit(grain, left) {
    const close = done => {
      this.#editor = undefined;
      editor.inert = true;
      return this.#load(done);
    };
    const editor = await stateEditor(this.#path, grain, () => close('The state was replaced.'), () => close());
    if (left.aborted || this.#editor) return;
    $('#state').replaceWith(this.#editor = editor);
    editor.elements.state.focus();
  }

  #stateCard(grain) {
    if (this.#editor) return card('State', this.#editor);
    const version = JSON.stringify(grain.version);
    const shown = h('div', { id: 'state' },
      grain.stateError ? h('p', { class: 'notice bad' }, grain.stateError) : null,
      grain.state != null ? code(JSON.stringify(grain.state, null, 2))
        : grain.stateBase64 ? code(`Base64: ${grain.stateBase64}`) : note('This grain has no stored state.'));
    const question = `Delete ${this.#name} with its state, collections and reminders? This cannot be undone.`;
    if (mayRepair()) {
      shown.append(h('div', { class: 'buttons' }, this.#opener('Edit state', left => this.#edit(grain, left)),
        grain.version ? this.#repair('Delete state', question, 'DELETE', () => 'state', 'The state was deleted.', { version }) : null));
    }
    return card('State', shown);
  }

  #remindersCard({ reminders }) {
    const actions = ({ name }) => [
      this.#repair('Fire now', `Fire the reminder “${name}” of ${this.#name} now?`, 'POST', () => `reminders/${segment(name)}/fire`, 'The reminder is due now.'),
      this.#repair('Cancel', `Cancel the reminder “${name}” of ${this.#name}?`, 'DELETE', () => `reminders/${segment(name)}`, 'The reminder was canceled.'),
    ];
    return listCard('Reminders', reminders, [
      ['Name', reminder => reminder.name],
      ['Due', reminder => [day(reminder.dueMs), h('small', {}, scheduleOf(reminder))]],
      ['Method', callOf],
      ['Failures', reminder => count(reminder.attempts), 'number'],
      ...mayRepair() ? [['Actions', actions, 'actions']] : [],
    ]);
  }
}

const listCard = (title, items, columns) => items.length === 0 ? null : card(title, table(title, items, columns));

const exceptionCard = ({ lastException: last }) => last && card(
  'Last exception', h('p', { class: 'about' }, `In ${methodName(last.method)} on ${last.node}, ${day(last.atMs)}`), stackTrace(last.exception));

const sendsCard = grain => listCard('Pending sends', grain.pendingSends, [
  ['Receiver', message => grainLink(message.kind, message.identity)],
  ['Method', callOf],
  ['Failures', message => count(message.attempts), 'number'],
]);

const lettersCard = grain => listCard('Dead letters', grain.deadLetters, [
  ['Letter', ({ kind, identity, id, method }) => [h('a', { href: hashOf('dead-letters', { kind, id }) }, methodName(method)), h('small', {}, `to ${kind}/${identity}`)]],
  ['Last error', letter => [truncate(letter.error), h('small', {}, day(letter.lastFailedMs))]],
  ['Attempts', letter => count(letter.attempts), 'number'],
]);

const detailsCard = (grain, place) => card('Details',
  facts([
    ['Location', grain.activeOn ? `On ${grain.activeOn}` : 'Not loaded'],
    ['Since', place.since && day(Date.parse(place.since))],
    ['Placement', place.why],
    ['Partition', String(grain.partition)],
    ['Version', count(grain.version)],
    ['Changed', grain.changes?.map(({ by, atMs }) => `${day(atMs)} by ${by}`).join('; ')],
    ['State version', grain.stateVersion && count(grain.stateVersion)],
    ['State size', bytes(grain.stateBytes)],
    ['Idle since', grain.idleSinceMs && day(grain.idleSinceMs)],
    ['Expires', grain.expiresMs && day(grain.expiresMs)],
  ]),
  grain.restricted ? note('Only operators see pending sends, dead letters and the last exception.') : null,
  grain.truncated ? note('The grain may have more pending sends or dead letters than are shown.') : null);
