// Which node runs which application version, how far a rollout is, and what no node can handle.
import { ask } from './api.js';
import { ApplicationNodes } from './application-nodes.js';
import { $, fill, h, say } from './dom.js';
import { card, kindLink, note, table } from './parts.js';
import { Poll } from './poll.js';
import { count, counted, list, sentence } from './words.js';

export class Deployment {
  #poll = new Poll(3000);
  #applicationNodes = new ApplicationNodes();

  enter() {
    this.#poll.start(() => ask('v1/deployment'), report => show(report, this.#applicationNodes), error => say($('#deployment-said'), error.message));
  }

  leave() { this.#poll.stop(); }
}

function show({ applications, nodes, kinds, unserved, silent }, applicationNodes) {
  say($('#deployment-said'), silent.length > 0 ? `This report leaves out what is stored on ${list(silent)}, which did not respond.` : '');
  fill($('#unserved'), unserved, () => unserved.map(({ text }) => h('p', { class: 'notice' }, sentence(text))));
  fill($('#applications'), applications, () => applications.map(applicationCard));
  applicationNodes.show(nodes.filter(node => node.isApplicationNode));
  const members = nodes.filter(node => !node.isApplicationNode);
  fill($('#deployed-nodes'), members, () => table('Nodes', members, [
    ['Node', node => node.name],
    ['Application', node => node.application || 'unknown'],
    ['Version', node => node.version || '–'],
    ['State', node => h('span', { class: `state ${node.available ? 'Up' : 'bad'}` }, node.available ? 'Available' : 'Unavailable')],
    ['Grains for other nodes', node => count(node.guests), 'number spare'],
  ]));
  fill($('#deployed-kinds'), kinds, () => kinds.length === 0 ? note('No node has advertised a kind.') : table('Kinds', kinds, [
    ['Kind', row => kindLink(row.kind)],
    ['Nodes', row => list(row.nodes) || h('span', { class: 'bad' }, 'none')],
    ['Methods on only some of them', partialMethods],
  ]));
}

function partialMethods(kind) {
  const methods = kind.methods.filter(method => method.nodes.length < kind.nodes.length);
  return methods.length === 0 ? '–' : methods.map(method => h('div', {}, method.name, ' ', h('span', { class: 'soft' }, `on ${list(method.nodes) || 'no node'}`)));
}

const applicationCard = ({ name, nodes, rollingOut, summary, versions, waiting }) => card(name || 'Unknown application',
  h('p', { class: 'about' }, h('span', { class: rollingOut ? 'warn' : 'Up' }, sentence(summary))),
  waiting > 0 ? h('p', { class: 'notice' }, `${counted(waiting, 'grain')} found no node in the last 30 seconds.`) : null,
  table(`Versions of ${name}`, versions, [
    ['Version', row => [row.version || '–', h('small', {}, `build ${row.build || 'unknown'}`)]],
    ['Share', row => [
      h('progress', { max: nodes || 1, value: row.nodes.length, class: row !== versions[0] && 'earlier', 'aria-label': `Nodes with version ${row.version}` }),
      h('small', {}, `${count(row.nodes.length)} of ${counted(nodes, 'node')}`),
    ], 'share'],
    ['Nodes', row => list(row.nodes, 12) || '–'],
  ]));
