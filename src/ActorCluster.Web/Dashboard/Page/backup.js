// The continuous backup: the period that can be restored, its gaps, and the time before each application version.
import { $, fill, h, say } from './dom.js';
import { facts, note, table } from './parts.js';
import { TimeAxis } from './time-axis.js';
import { bytes, day, sentence, span } from './words.js';

/** The number of gaps that the cluster remembers. */
const maxGaps = 100;

/** A node that is not upgraded yet reports only the age, so a missing figure is not zero. */
const known = (value, format) => value === undefined ? 'Unknown' : format(value);

/** A point's time keeps its milliseconds, without which --at would select the previous point. */
const exactly = ms => day(ms, true);

export class Backup {
  show({ about: { backup }, archive: { gaps, versions }, time }) {
    $('#archive').hidden = !backup;
    say($('#backup-place'), backup?.place ?? '');
    say($('#backup-said'), problemOf(backup));
    $('#backup-said').classList.toggle('bad', Boolean(backup?.isDamaged));
    if (!backup) return;
    const { oldestMs, restorableMs, ageMs, verifiedMs, isDamaged } = backup;
    say($('#sum-age'), isDamaged ? 'Damaged' : ageMs === undefined ? 'None yet' : span(ageMs));
    $('#sum-age').className = isDamaged || backup.error ? 'bad' : '';
    say($('#sum-verified'), known(verifiedMs, ms => `${span(Math.max(0, time - ms))} ago`));
    say($('#sum-point'), known(backup.pointBytes, bytes));
    say($('#sum-archive'), known(backup.archiveBytes, bytes));
    fill($('#backup-facts'), [
      ['From', known(oldestMs, exactly)],
      ['To', known(restorableMs, exactly) + (isDamaged ? ' (damaged)' : '')],
      ['Verified', known(verifiedMs, day)],
      ['Last round', known(backup.roundMs, span)],
    ], facts);

    // The axis grows by whole minutes while the backup is behind, so that it is not redrawn every second.
    const endMs = restorableMs + ageMs - ageMs % 60e3;
    fill($('#backup-timeline'), { oldestMs, restorableMs, endMs, isDamaged, gaps, versions }, timelineOf);
    fill($('#backup-versions'), { oldestMs, gaps, versions }, versionsOf);
    fill($('#backup-gaps'), { oldestMs, gaps }, gapsOf);
  }
}

function problemOf(backup) {
  if (!backup) return 'This node has no continuous backup. Give every node the same BackupTo.';
  if (backup.isDamaged) return sentence(`the newest point cannot be restored: ${backup.error}`);
  return backup.error && sentence(`the backup is failing: ${backup.error}`);
}

function timelineOf({ oldestMs, restorableMs, endMs, isDamaged, gaps, versions }) {
  if (!restorableMs) return note('No restorable point is known yet.');
  if (!oldestMs) return note('The period is unknown. actorctl backup list shows it.');
  const clip = ms => Math.min(Math.max(ms, oldestMs), endMs);
  const marks = [{ style: 'restorable', from: oldestMs, to: restorableMs }];
  if (gaps.length >= maxGaps) marks.push({ style: 'open', from: oldestMs, to: clip(gaps[0].fromMs) });
  if (isDamaged && !gaps.some(gap => gap.isDamage && gap.toMs >= restorableMs)) marks[0].style = 'open';
  if (endMs > restorableMs) marks.push({ style: 'gap', from: restorableMs, to: endMs });
  for (const gap of gaps.filter(gap => gap.toMs >= oldestMs).toSorted((a, b) => a.isDamage - b.isDamage))
    marks.push({ style: gap.isDamage ? 'failed' : 'gap', from: clip(gap.fromMs), to: clip(gap.toMs) });
  const flags = versions.map(({ version, firstSeenMs }) => ({ text: version, at: clip(firstSeenMs) }))
    .filter((flag, i, all) => flag.at > oldestMs || all[i + 1]?.at !== oldestMs);
  const axis = new TimeAxis([...marks.flatMap(mark => [mark.from, mark.to]), ...flags.map(flag => flag.at)], true);
  return [axis.flags(flags), axis.track(marks), axis.labels()];
}

function versionsOf({ oldestMs, gaps, versions }) {
  if (versions.length === 0) return note('No version is known.');
  return table('Application versions', versions.toReversed(), [
    ['Version', start => h('bdi', {}, start.version || '–')],
    ['First seen', start => day(start.firstSeenMs), 'spare'],
    ['State before it', start => timeBefore(start, oldestMs, gaps)],
  ]);
}

/** Offers only a time that can be restored. It is in UTC, and one word for a shell. */
function timeBefore({ beforeMs }, oldestMs, gaps) {
  if (!beforeMs) return h('span', { class: 'soft' }, 'It ran when the archive began.');
  if (beforeMs < oldestMs) return h('span', { class: 'soft' }, 'That point has expired.');
  const atMs = gaps.find(gap => !gap.isDamage && gap.fromMs < beforeMs && beforeMs < gap.toMs)?.fromMs ?? beforeMs;
  if (gaps.some(gap => gap.isDamage && gap.fromMs <= atMs && atMs <= gap.toMs)) return h('span', { class: 'bad' }, 'That point is damaged.');
  const lack = atMs < beforeMs ? h('small', {}, `Because of a gap, it lacks the last ${span(beforeMs - atMs)}.`) : null;
  return [h('code', { class: 'copy' }, `--at ${new Date(atMs).toISOString()}`), lack];
}

function gapsOf({ oldestMs, gaps }) {
  if (gaps.length === 0) return note(oldestMs ? 'No gap has been recorded.' : 'Unknown');
  const rows = table('Gaps', gaps.toReversed(), [
    ['From', gap => exactly(gap.fromMs)],
    ['To', gap => exactly(gap.toMs)],
    ['Length', gap => span(gap.toMs - gap.fromMs)],
    ['Cause', gap => gap.isDamage ? h('span', { class: 'bad' }, 'A file is damaged') : 'No point was written'],
  ]);
  return [rows, gaps.length >= maxGaps ? note(`Only the last ${maxGaps} gaps are known.`) : null];
}
