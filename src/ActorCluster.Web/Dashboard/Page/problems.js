// Summarizes the problems that need an operator's attention.
import { list } from './words.js';

/** @returns pairs of severity and message. */
export function problemsOf(cluster) {
  if (cluster.starting) return [['warn', `${cluster.starting}.`]];
  const { about, currentMembers: members, partitions } = cluster;
  const problems = [];
  const add = (level, text) => problems.push([level, text]);
  if (!about.formed) add('warn', `The cluster is forming${about.waitingFor.length ? `. It is waiting for ${list(about.waitingFor)}` : ''}.`);
  if (about.stopping) add('warn', `${about.stopping}. Open the dashboard of another member.`);
  const lost = members.filter(m => m.state === 'Unreachable');
  if (lost.length > 0) add('bad', `${list(lost.map(m => m.name))} ${lost.length > 1 ? 'are' : 'is'} unreachable.`);
  const leaderless = partitions.filter(g => !g.leader).map(g => g.partition);
  if (leaderless.length > 0) add('bad', `${leaderless.length > 1 ? 'Partitions' : 'Partition'} ${list(leaderless.map(String))} ${leaderless.length > 1 ? 'have' : 'has'} no leader. Requests for the affected keys and grains must wait.`);
  if (about.loss) add('bad', `${about.loss}. Start the lost member or a new one.`);
  if (about.formed && partitions.length === 0) add('warn', 'This node does not know the partitions yet.');
  // This node's warnings also arrive in its member row, measured at a different time, so that row is skipped.
  const reports = [...members.filter(m => m.id !== about.self), { name: about.node, warnings: cluster.warnings }];
  // Every member also reports the loss as a warning.
  const warnings = reports.flatMap(({ name, warnings = [] }) => warnings.filter(text => text !== about.loss).map(text => ({ name, text })));
  for (const alike of Map.groupBy(warnings, ({ text }) => text.replace(figures, '#')).values()) add('warn', merged(alike));
  // A member at the other end of a cut link cannot send its warnings, but its fitness arrives by gossip.
  for (const m of members.filter(m => m.impaired && !m.answers)) add('warn', `${m.name} is impaired: ${m.impaired}.`);
  return problems;
}

const figures = /\d+(?:[.,]\d+)*/g;

/** Shows a warning of several members once. Each member measures at its own time, so the figures that differ follow its name. */
function merged(alike) {
  alike.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const { text } = alike[0], shown = text.match(figures) ?? [];
  const same = alike.filter(warning => warning.text === text).map(({ name }) => name);
  const others = alike.filter(warning => warning.text !== text)
    .map(other => `${other.name} (${(other.text.match(figures) ?? []).filter((figure, i) => figure !== shown[i]).join(', ')})`);
  return `${list(same)}: ${text}.${others.length > 0 ? ` Also on ${list(others)}.` : ''}`;
}
