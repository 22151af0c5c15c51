// Cancels, terminates, resumes or retries the instances that match a filter. A dry run first shows which ones they are.
import { bodyOf, segment, send } from './api.js';
import { $, h } from './dom.js';
import { decide } from './operator.js';
import { action, table } from './parts.js';
import { count, counted, list, truncate } from './words.js';
import { line } from './workflow-actions.js';
import { instanceLink, titleOf } from './workflow-parts.js';

/** The statuses to which each action applies. */
const actions = { retry: ['Failed'], resume: ['Paused'], cancel: ['Running', 'Paused'], terminate: ['NotStarted', 'Running', 'Paused'] };
const maxDryRunPages = 20;
const maxShownFailures = 1000;

const report = (...content) => $('#batch-report').replaceChildren(...content.filter(Boolean));
const notice = (text, style) => h('p', { class: `notice ${style}` }, text);

async function pageOf(response) {
  const body = await bodyOf(response);
  if (!response?.ok) throw new Error(body.message);
  return body;
}

class Batch {
  #name;
  #parameters;
  #changed = 0;
  #failures = [];
  #isStopped = false;

  constructor(name, parameters) {
    this.#name = name;
    this.#parameters = parameters;
  }

  async confirm(done) {
    const { action: verb } = this.#parameters;
    const { ids, hasMore } = await this.#dryRun();
    if (ids.length === 0 && !hasMore) return report(notice(`No matching instance has a status to which “${verb}” applies.`, ''));
    report();
    const reason = verb === 'terminate' ? line() : undefined;
    const amount = `${hasMore ? 'at least ' : ''}${counted(ids.length, 'instance')}`;
    decide(`${titleOf(verb.toUpperCase())} ${amount} of ${this.#name}: ${list(ids.map(id => truncate(id, 60)))}?`, () => {
      this.#parameters.reason = reason?.value;
      return this.#send();
    }, response => this.#finish(response).then(done), reason ? [h('label', {}, 'Reason', reason)] : []);
  }

  #send(parameters) { return send('POST', `v1/workflows/${segment(this.#name)}`, { ...this.#parameters, ...parameters }).catch(() => undefined); }

  async #dryRun() {
    const ids = [];
    let after;
    for (let request = 0; request < maxDryRunPages; request++) {
      const page = await pageOf(await this.#send({ dryRun: true, limit: 1000, after }));
      ids.push(...page.instances);
      after = page.next;
      if (!after) break;
    }
    return { ids, hasMore: Boolean(after) };
  }

  /** Takes the response for the first page, and changes the remaining pages. */
  async #finish(response) {
    const stop = action('Stop', () => this.#isStopped = true);
    try {
      while (true) {
        const { instances, failures, next } = await pageOf(response);
        this.#changed += instances.length;
        this.#failures.push(...failures);
        if (!next || this.#isStopped) return this.#report(next && 'It was stopped before the end.');
        report(notice(`${this.#summary} Continuing …`, 'done'), stop);
        response = await this.#send({ after: next });
      }
    } catch (error) {
      this.#report(`It did not reach the end: ${error.message}`);
    }
  }

  get #summary() { return `The request succeeded for ${counted(this.#changed, 'instance')}, and failed for ${count(this.#failures.length)}.`; }

  #report(problem) {
    const hasFailures = this.#failures.length > 0;
    report(
      notice(`${this.#summary} ${problem ?? ''}`, problem || hasFailures ? 'bad' : 'done'),
      hasFailures && table('Failures', this.#failures.slice(0, maxShownFailures), [
        ['ID', ({ id }) => instanceLink({ workflow: this.#name, id }, id)],
        ['Error', ({ message, outcome }) => [message, h('small', {}, outcome === 'Unknown' ? 'It may have been changed.' : '')]],
      ]));
  }
}

/** Returns the buttons of the actions that apply to a filter. An empty filter has none. */
export function batchActions(name, filter, done) {
  if (!Object.values(filter).some(Boolean)) return [];
  return Object.entries(actions).filter(([, statuses]) => !filter.status || statuses.includes(filter.status)).map(([verb]) =>
    action(`${titleOf(verb.toUpperCase())} all matching`, () =>
      new Batch(name, { ...filter, action: verb }).confirm(done).catch(error => report(notice(error.message, 'bad')))));
}
