// Erases one grain after a dry run, and shows the receipt.
import { bodyOf, send } from './api.js';
import { decide } from './dialog.js';
import { h } from './dom.js';
import { card, facts, table } from './parts.js';
import { counted, day, list } from './words.js';

const findingsOf = receipt => list([
  receipt.kinds.length > 0 ? 'the stored grain' : 'no stored grain',
  counted(receipt.subscriptions, 'subscription'),
  counted(receipt.messages, 'pending message'),
  counted(receipt.deadLetters, 'dead letter'),
  receipt.replies === 1 ? '1 stored reply' : `${receipt.replies} stored replies`,
]);

const receiptCard = (name, receipt) => card(`Erasure of ${name}`,
  facts([
    ['Receipt', receipt.id],
    ['Erased', day(Date.parse(receipt.erasedAt))],
    ['Removed', findingsOf(receipt)],
    ['Still delivered', receipt.sentMessages && counted(receipt.sentMessages, 'sent message')],
  ]),
  table(`Remaining copies of ${name}`, receipt.remaining, [
    ['Where copies can remain', copy => copy.description],
    ['Until', copy => copy.until ? day(Date.parse(copy.until)) : 'No deadline'],
  ]));

/** `left` is the signal of the visit, and `done` receives the card of the receipt. */
export async function eraseGrain(kind, identity, left, done) {
  const name = `${kind}/${identity}`;
  const erase = (dryRun, headers) =>
    send('POST', 'v1/erasures', {}, { ...headers, 'Content-Type': 'application/json' }, JSON.stringify({ identity, kinds: [kind], dryRun }));
  const response = await erase(true).catch(() => undefined);
  const found = await bodyOf(response);
  if (left.aborted) return;
  if (!response?.ok || !found.kinds) throw new Error(found.message);
  const cardOf = text => receiptCard(name, JSON.parse(text));
  decide(
    `Erase ${name}? A dry run has found ${findingsOf(found)}. Other kinds, workflows and keyed topics are not touched. `
      + 'This cannot be undone, even with a restore of the continuous backup.',
    once => erase(false, once), text => done(cardOf(text)), { lateResult: cardOf });
}
