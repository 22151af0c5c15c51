// Edits an item. JSON cannot show which arrays are sets and which strings are binaries, so only the changed attributes are written.
import { parse, segment, send } from './api.js';
import { decide } from './dialog.js';
import { textArea } from './parts.js';

/** Returns an attribute of an item, and not an inherited property such as "constructor". */
export const attribute = (item, name) => Object.hasOwn(item, name) ? item[name] : undefined;

export const textOf = value => value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value);

const fitsExpression = name => /^[a-z]\w*$/i.test(name) && !/^(and|or|not|between|in|set|remove|add|delete)$/i.test(name);

const conflict = 'The item was deleted, or an attribute that you edited has changed since, or it holds a set or a binary, which only a client can edit.';

/** Each changed attribute must still have its old value. A set or a binary never equals its JSON, so it cannot lose its type. */
function updateOf(keys, before, after) {
  if (!JSON.stringify(after).startsWith('{')) throw new Error('An item must be a JSON object.');
  const changed = [...new Set([before, after].flatMap(Object.keys))]
    .filter(name => JSON.stringify(attribute(before, name)) !== JSON.stringify(attribute(after, name)));
  if (changed.length === 0) throw new Error('You have not changed the item.');
  const key = changed.find(name => keys.includes(name));
  if (key !== undefined) throw new Error(`The attribute “${key}” is a part of the key, so it cannot be changed.`);
  // Without a condition on an attribute that exists, the update would create a deleted item again.
  const witness = [...keys, ...Object.keys(before)].find(fitsExpression) ?? keys[0];
  const unfit = [...changed, witness].find(name => !fitsExpression(name));
  if (unfit !== undefined) throw new Error(`An update expression cannot name the attribute “${unfit}”. Replace the item with actorctl table put-item.`);

  const [sets, removals, conditions, values] = [[], [], [`attribute_exists(${witness})`], {}];
  changed.forEach((name, i) => {
    [values[`old${i}`], values[`new${i}`]] = [attribute(before, name), attribute(after, name)];
    conditions.push(Object.hasOwn(before, name) ? `${name} = :old${i}` : `attribute_not_exists(${name})`);
    if (Object.hasOwn(after, name)) sets.push(`${name} = :new${i}`);
    else removals.push(name);
  });
  const clauses = [['SET', sets], ['REMOVE', removals]].filter(([, parts]) => parts.length > 0);
  return { update: clauses.map(([verb, parts]) => `${verb} ${parts.join(', ')}`).join(' '), condition: conditions.join(' AND '), values };
}

export function editItem(table, keys, item, done) {
  const json = textArea(JSON.stringify(item, null, 2));
  const [partitionKey, sortKey] = keys.map(name => textOf(item[name]));
  decide(`Change the item ${[partitionKey, sortKey].filter(Boolean).join(' / ')} of ${table}?`, once => {
    const { values, ...expressions } = updateOf(keys, item, parse(json.value));
    const headers = { ...once, 'Content-Type': 'application/json' };
    return send('PATCH', `v1/tables/${segment(table)}/items`, { partitionKey, sortKey, ...expressions }, headers, JSON.stringify(values));
  }, done, { fields: { 'Item (JSON)': json }, conflict });
}
