import { ask } from './api.js';
import { $, fill, h, LiveTable, say } from './dom.js';
import { PartitionMap } from './map.js';
import { periodChoice } from './parts.js';
import { Plot } from './plot.js';
import { Poll } from './poll.js';
import { choicesFor } from './operator.js';
import { count, day, figure, span } from './words.js';

export class Overview {
  #minutes = 60;
  #history = [];
  #live = [];
  #poll = new Poll(5000);
  #map = new PartitionMap();
  #rate = new Plot($('#rate'), ([, reads, , , writes, , , calls]) => [reads, writes, calls], figure);
  #time = new Plot($('#time'), ([, , , reads, , , writes, , , calls]) => [reads, writes, calls], figure, true);
  #members = new LiveTable($('#members'), m => m.id, [
    { name: 'Member', cell: m => [m.name, m.address, m.http], make: ([name, address, http]) => [linkTo(http, name), h('small', {}, address)] },
    { name: 'State', cell: m => m.impaired ? ['Impaired', m.impaired, m.note] : [m.state, m.evidence, m.note], make: ([state, ...why]) => [h('span', { class: `state ${state}` }, state), ...why.filter(Boolean).map(text => h('small', {}, text))] },
    { name: 'Leads', class: 'number', cell: m => count(m.leads) },
    { name: 'Replicas', class: 'number', cell: m => count(m.replicas) },
    { name: 'CPU', class: 'number spare', cell: m => m.answers ? `${m.cpu} %` : '–' },
    { name: 'Memory', class: 'number spare', cell: m => m.answers ? `${m.memory} %` : '–' },
    { name: 'Version', class: 'number spare', cell: m => m.version },
    { name: 'Actions', class: 'choices', cell: m => [m.name, m.state], make: ([name, state]) => choicesFor(name, state) },
  ]);

  constructor() {
    periodChoice($('#overview .period'), minutes => {
      this.#minutes = minutes;
      this.#plot();
    });
  }

  enter() {
    this.#poll.start(() => ask('dashboard/history'), ({ reads, writes, calls }) => {
      this.#history = reads.map((read, i) => [read.time, ...[read, writes[i], calls[i]].flatMap(point => [point.rate, point.p50, point.p99])]);
      this.#plot();
    }, () => this.#plot()); // The stream reports a node that does not respond, and its points continue the plots.
  }

  leave() { this.#poll.stop(); }

  /** The nodes' history has a point every 30 seconds. The stream has one every second, but only since the dashboard was opened. */
  #plot() {
    const end = this.#history.at(-1)?.[0] ?? 0;
    const live = this.#minutes > 5 ? this.#live.filter(([at]) => at > end + 30000) : this.#live;
    const points = [...this.#history.filter(([at]) => at < (live[0]?.[0] ?? Infinity)), ...live];
    for (const plot of [this.#rate, this.#time]) plot.show(points, this.#minutes);
  }

  show(cluster) {
    const { partitions } = cluster;
    const members = [...cluster.currentMembers, ...cluster.lostMembers];
    const up = members.filter(m => m.state === 'Up').length;
    const led = partitions.filter(g => g.leader).length;
    sum($('#sum-members'), up, members.length);
    sum($('#sum-partitions'), led, partitions.length);
    const [, reads, , , writes, , , calls] = cluster.load.at(-1) ?? [];
    say($('#sum-requests'), count((reads ?? 0) + (writes ?? 0)));
    say($('#sum-grains'), count(cluster.about.loadedGrains));
    const { backup } = cluster.about;
    say($('#sum-backup'), !backup ? 'Off' : backup.isDamaged ? 'Damaged' : backup.ageMs === undefined ? 'None yet' : span(backup.ageMs));
    $('#sum-backup').className = backup?.error || backup?.isDamaged ? 'bad' : '';
    this.#live = cluster.load;
    this.#plot();
    this.#members.show(members.toSorted((a, b) => isFit(a) - isFit(b)));
    this.#map.show(cluster);
    const events = [...cluster.events.values()].sort((a, b) => b.time - a.time).slice(0, 100);
    $('#events .empty').hidden = events.length > 0;
    fill($('#events ol'), events, events => events.map(e => h('li', { class: e.level }, e.detail ? h('details', {}, h('summary', {}, e.text), e.detail) : h('span', {}, e.text), h('time', { datetime: new Date(e.time).toISOString() }, day(e.time)))));
  }
}

const isFit = member => member.state === 'Up' && !member.impaired;

function sum(element, some, all) {
  fill(element, [some, all], () => [count(some), h('small', {}, ` of ${count(all)}`)]);
  element.className = some < all ? 'bad' : '';
}

/** Returns a link to a member's dashboard, or only its name if it advertises no HTTP address. */
export function linkTo(http, name) {
  const url = http && URL.parse?.(`${location.protocol}//${http}${location.pathname}`);
  return url ? h('a', { href: url.href }, name) : name;
}
