// The deployed workflows with their counts by status, and the instances of one of them.
import { ask, newestOnly, segment } from './api.js';
import { $, h, say } from './dom.js';
import { hashOf, note, table } from './parts.js';
import { markRead } from './visit.js';
import { count, day, truncate } from './words.js';
import { start } from './workflow-actions.js';
import { batchActions } from './workflow-batch.js';
import { instanceLink, statusOf, titleOf } from './workflow-parts.js';

const statuses = ['Running', 'Paused', 'Failed', 'Completed', 'Canceled', 'Terminated', 'NotStarted'];
const conditions = ['status', 'businessKey', 'startedSince', 'startedBefore'];

const link = (text, parameters) => h('a', { href: hashOf('workflows', parameters) }, text);

/** A count ends with a plus sign if counting all instances would have taken too long. */
function cellOf({ workflow, counts, incomplete }, status) {
  const text = status in counts ? `${count(counts[status])}${incomplete.includes(status) ? '+' : ''}` : '–';
  return text === '0' ? h('span', { class: 'empty' }, text) : link(text, { name: workflow, status });
}

const tableOf = (name, instances) => table('Instances', instances, [
  ['ID', ({ id, businessKey }) => [instanceLink({ workflow: name, id }, id), businessKey && h('small', {}, businessKey)]],
  ['Status', row => [statusOf(row.status), h('small', {}, truncate(row.reason || (JSON.stringify(row.customStatus) ?? '')))]],
  ['Since', row => row.statusMs ? day(row.statusMs) : '–'],
  ['Started', row => row.startedMs ? day(row.startedMs) : '–'],
  ['Version', row => row.version || '–', 'number'],
]);

export class Workflows {
  #newestCounts = newestOnly();
  #newestPage = newestOnly();
  #form = $('#filter-instances');
  #chosen;

  constructor() {
    const instance = () => ({ name: this.#chosen.name, id: $('#find-instance input').value });
    $('#refresh-workflows').addEventListener('click', () => this.#refresh());
    $('#start-instance').addEventListener('click', () => start(instance()));
    $('#find-instance').addEventListener('submit', event => {
      event.preventDefault();
      location.hash = hashOf('workflow', instance());
    });
    this.#form.elements.status.append(...statuses.map(status => h('option', { value: status }, titleOf(status))));
    this.#form.addEventListener('submit', event => {
      event.preventDefault();
      const hash = hashOf('workflows', { name: this.#chosen.name, ...Object.fromEntries(new FormData(this.#form)) });
      if (hash === location.hash) this.#refresh();
      else location.hash = hash;
    });
  }

  enter(parameters) {
    this.#chosen = Object.fromEntries(parameters);
    for (const condition of conditions) this.#form.elements[condition].value = this.#chosen[condition] ?? '';
    for (const part of ['#batch-actions', '#instance-rows']) $(part).replaceChildren();
    $('#instances').hidden = true;
    return this.#refresh();
  }

  /** The list of a chosen workflow does not wait for the counts. */
  async #refresh() {
    const chosen = this.#chosen;
    const isListed = Boolean(chosen.name);
    if (isListed) this.#list(chosen);
    try {
      const { workflows, counts } = await this.#newestCounts(ask('v1/workflows', { counts: true }));
      say($('#workflows-said'), workflows.length > 0 ? '' : 'There are no workflows to show.');
      this.#showCounts(counts);
      chosen.name ||= workflows[0];
      if (!isListed && chosen.name) this.#list(chosen);
    } catch (error) {
      say($('#workflows-said'), error.message);
    }
  }

  #showCounts(rows) {
    $('#workflow-counts').hidden = rows.length === 0;
    $('#workflow-counts').replaceChildren(table('Instances by status', rows, [
      ['Workflow', ({ workflow, error }) => [link(workflow, { name: workflow }), error && h('small', {}, error)]],
      ...statuses.map(status => [titleOf(status), row => cellOf(row, status), 'number']),
    ]));
  }

  /** The form stays visible after an error, so that the user can correct the filter. */
  async #list({ name, after, ...parameters }) {
    const filter = Object.fromEntries(conditions.map(condition => [condition, parameters[condition]]));
    try {
      const page = await this.#newestPage(ask(`v1/workflows/${segment(name)}`, { ...filter, after }));
      $('#batch-actions').replaceChildren(...batchActions(name, filter, () => this.#refresh()));
      $('#instance-rows').replaceChildren(
        page.instances.length > 0 ? tableOf(name, page.instances) : note('There are no instances to show.'),
        page.next ? link('Next page', { name, ...filter, after: page.next }) : '');
      markRead('workflows');
    } catch (error) {
      $('#instance-rows').replaceChildren(h('p', { class: 'notice', role: 'alert' }, error.message));
    }
    const adjective = Object.values(filter).some(Boolean) ? 'Matching' : 'All';
    say($('#instances h2'), `${filter.status ? titleOf(filter.status) : adjective} instances of ${name}`);
    $('#instances').hidden = false;
  }
}
