// The keyed topics of the cluster, with the lag of their subscriptions. Operators retry, skip and rewind here.
import { bodyOf, newestOnly, segment, send } from './api.js';
import { decide } from './dialog.js';
import { $, h, say } from './dom.js';
import { action, card, grainLink, hashOf, kindLink, table } from './parts.js';
import { markRead } from './visit.js';
import { bytes, count, counted, day } from './words.js';

const call = (kind, identity, method, message) =>
  send('POST', `v1/grains/${kind}/${segment(identity)}/${method}`, {}, { 'Content-Type': 'application/json' }, JSON.stringify(message));
const callShard = (status, shard, method, message) => call('topic-shard', `${status.topic}/${shard}`, method, message);

async function readCatalog(method, message) {
  const response = await call('topic-catalog', 'all', method, message).catch(() => undefined);
  const body = await bodyOf(response);
  if (!response?.ok) throw new Error(body.message);
  return body;
}

async function read(chosen) {
  const names = Object.keys((await readCatalog('TopicList', {})).shards).sort();
  const topic = chosen ?? names[0];
  return { names, status: topic && await readCatalog('TopicDescribe', { topic }) };
}

export class Topics {
  #newest = newestOnly();
  #chosen;

  constructor() {
    $('#refresh-topics').addEventListener('click', () => this.#refresh());
  }

  enter(parameters) {
    this.#chosen = parameters.get('topic') ?? undefined;
    $('#topic').replaceChildren();
    return this.#refresh();
  }

  async #refresh() {
    try {
      const { names, status } = await this.#newest(read(this.#chosen));
      $('#topic-names').replaceChildren(...names.flatMap(topic => [h('a', { href: hashOf('topics', { topic }) }, topic), ' ']));
      $('#topic').replaceChildren(...status ? this.#cardsOf(status) : []);
      say($('#topics-said'), status ? '' : 'There are no keyed topics.');
      markRead('topics');
    } catch (error) {
      $('#topic').replaceChildren();
      say($('#topics-said'), error.message);
    }
  }

  #cardsOf(status) {
    const size = `${counted(Number(status.events), 'event')} (${bytes(Number(status.bytes))}) in ${counted(status.shards, 'shard')}. `
      + `The fullest shard is ${status.fullestShardPercent}% full.`;
    const subscriptions = table('Subscriptions', status.subscriptions, [
      ['Kind', row => kindLink(row.kind)],
      ['Lag', row => count(Number(row.lag)), 'number'],
      ['Behind since', row => Number(row.lag) > 0 ? day(Number(row.oldestMs)) : '–'],
      ['Parked keys', row => count(Number(row.parkedKeys)), 'number'],
      ['Actions', row => row.isRewinding ? 'Rewinding' : action('Rewind', () => this.#rewind(status, row.kind)), 'actions'],
    ]);
    const parked = table('Parked keys', status.parked, [
      ['Grain', row => grainLink(row.subscription, row.key)],
      ['Position', row => row.position, 'number'],
      ['Error', row => row.failure],
      ['Actions', row => [
        action('Retry', () => this.#resume(
          status, row, `Deliver event ${row.position} to ${row.key} again? It is a new call, so the handler's earlier effects may repeat.`)),
        action('Skip', () => this.#resume(status, row, `Skip event ${row.position}? ${row.key} will not handle it.`, row.position)),
      ], 'actions'],
    ]);
    return [card(status.topic, h('p', {}, size), subscriptions), ...status.parked.length > 0 ? [card('Parked keys', parked)] : []];
  }

  #resume(status, { shard, subscription, key }, question, skippedPosition) {
    decide(question, () => callShard(status, shard, 'TopicRetry', { subscription, key, skippedPosition }), () => this.#refresh());
  }

  /** Confirming again after a failure continues with the shard that failed. */
  #rewind(status, subscription) {
    let shard = 0;
    const request = async () => {
      let response;
      do response = await callShard(status, shard, 'TopicRewind', { subscription });
      while (response.ok && ++shard < status.shards);
      return response;
    };
    decide(`Deliver all retained events of ${status.topic} to ${subscription} again? Its state is not reset.`, request, () => this.#refresh());
  }
}
