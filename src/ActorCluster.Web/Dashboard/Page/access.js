// The Access view, in which operators create, rotate and revoke tokens.
import { ask, newestOnly, segment, send } from './api.js';
import { Change } from './change.js';
import { decide } from './dialog.js';
import { $, h, LiveTable, say } from './dom.js';
import { action, code } from './parts.js';
import { announceOutcome, markRead, visit } from './visit.js';
import { day, list } from './words.js';

const place = name => `v1/tokens/${segment(name)}`;
const unseen = 'The request succeeded after you had left, so the secret was not shown. Rotate the token to get another one.';

export class Access {
  #newest = newestOnly();

  /** The elements that show new secrets, by token. The cluster does not store a secret, so each stays until the user leaves. */
  #secrets = new Map();
  #rows = new LiveTable($('#tokens'), t => t.name, [
    { name: 'Token', cell: t => t.name },
    { name: 'Role', cell: t => t.role },
    { name: 'Scope', cell: t => list([t.keys, t.tables, t.kinds].flatMap(some => some ?? [])) || 'everything' },
    { name: 'Last used', cell: t => t.usedMs ? day(t.usedMs) : 'never' },
    { name: 'Expires', cell: t => t.expiresMs ? day(t.expiresMs) : 'never' },
    { name: 'Actions', class: 'choices', cell: t => t.name, make: name => [
      action('Rotate', () => this.#change(`Rotate ${name}? The old secret stops working immediately.`, 'POST', name, unseen)),
      action('Revoke', () => this.#change(`Revoke ${name}? Requests that use this token will be rejected.`, 'DELETE', name)),
    ] },
  ]);

  constructor() {
    $('#new-token').addEventListener('submit', event => {
      event.preventDefault();
      this.#create(event.target);
    });
    // Back can restore a page that the user has left for another site.
    addEventListener('pagehide', () => this.leave());
  }

  async enter() {
    try {
      this.#rows.show((await this.#newest(ask('v1/tokens'))).tokens);
      markRead('access');
    } catch (error) {
      this.#rows.show([]);
      say($('#access-said'), error.message);
    }
  }

  leave() {
    this.#secrets.clear();
    $('#token-text').replaceChildren();
    say($('#access-said'), '');
  }

  async #create(form) {
    const { name: { value: name }, role, scope, only, rate, expires } = form.elements;
    const wanted = { role: role.value, [scope.value]: only.value, rate: rate.value, expires: expires.value };
    const [left, button] = [visit(), form.querySelector('button')];
    button.disabled = true;
    const { text, problem, isUncertain } = await new Change().send(() => send('PUT', place(name), wanted));
    button.disabled = false;
    if (!problem) form.reset();
    if (left.aborted) return announceOutcome(`Create ${name}:`, problem ?? unseen);
    if (!problem) return this.#showResult(name, text);
    say($('#access-said'), isUncertain ? `${problem} If the token is listed, rotate it to get a secret.` : problem);
    await this.enter();
  }

  #change(question, method, name, late) {
    decide(question, () => send(method, place(name)), text => this.#showResult(name, text), { late });
  }

  #showResult(name, text) {
    const { token } = JSON.parse(text);
    this.#secrets.delete(name);
    if (token) this.#secrets.set(name, [h('p', { class: 'said' }, `Copy the secret of ${name} now. It will not be shown again:`), code(token)]);
    $('#token-text').replaceChildren(...[...this.#secrets.values()].flat());
    say($('#access-said'), '');
    return this.enter();
  }
}
