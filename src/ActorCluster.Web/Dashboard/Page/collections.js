// The durable collections of a grain. Their items are loaded page by page when a collection is expanded.
import { ask, segment } from './api.js';
import { h, say } from './dom.js';
import { action, card, table } from './parts.js';
import { counted } from './words.js';

const pageSize = 25;

export const collectionsCard = (path, collections) =>
  collections.length === 0 ? null : card('Collections', h('div', { class: 'list', id: 'collections' }, ...collections.map(collection => entry(path, collection))));

function entry(path, { name, shape, count }) {
  const items = [];
  const [rows, said, more] = [h('div'), h('p', { class: 'bad', role: 'status' }), action('More items', load)];
  const details = h('details', {},
    h('summary', {}, h('span', {}, h('b', {}, name), h('small', {}, shape)), h('span', { class: 'number' }, counted(count, 'item'))),
    h('div', {}, rows, said, more));
  let after;
  details.addEventListener('toggle', load, { once: true });
  return details;

  async function load() {
    more.hidden = true;
    try {
      const page = await ask(`${path}/collections/${segment(name)}`, { after, limit: pageSize });
      items.push(...page.items);
      after = page.next;
      rows.replaceChildren(table(`Items of ${name}`, items, [
        ['Key', item => h('code', {}, item.key)],
        ['Value', item => h('code', {}, item.valueBase64 ? `Base64: ${item.valueBase64}` : JSON.stringify(item.value ?? null))],
      ]));
      more.hidden = !after;
      say(said, '');
    } catch (error) {
      more.hidden = false;
      say(said, error.message);
    }
  }
}
