// The partition map: a row for each member, and a tile for each replica that it holds.
import { $, fill, h, say } from './dom.js';
import { leadersFor } from './operator.js';
import { bytes, list } from './words.js';

const words = { leads: 'is the leader', follows: 'is a follower', behind: 'is lagging', lost: 'is unavailable' };

export class PartitionMap {
  #rows = new Map();
  #place = $('#map .rows');
  #detail = $('#map-detail');
  #cluster;

  /** The buttons belong to the partition that was clicked or focused, because the pointer crosses other tiles on its way to them. */
  #chosen;
  #pointed;
  #marked;

  constructor() {
    const groupOf = event => {
      const tile = event.target.closest('.tile');
      return tile ? Number(tile.dataset.group) : undefined;
    };
    const point = group => {
      this.#pointed = group;
      this.#explain();
    };
    const choose = event => {
      this.#chosen = groupOf(event) ?? this.#chosen;
      point(undefined);
    };
    this.#place.addEventListener('pointerover', event => point(groupOf(event)));
    this.#place.addEventListener('pointerleave', () => point(undefined));
    this.#place.addEventListener('click', choose);
    this.#place.addEventListener('focusin', choose);
    this.#place.addEventListener('keydown', event => this.#move(event));
  }

  show(cluster) {
    this.#cluster = cluster;
    const held = new Map(cluster.currentMembers.map(member => [member.id, []]));
    for (const group of cluster.partitions) for (const replica of group.replicas) held.get(replica[0])?.push([group, replica]);
    const rows = [...held].filter(([, replicas]) => replicas.length > 0).map(([member, replicas]) => this.#row(member, replicas));
    if (rows.length !== this.#place.childElementCount || rows.some((row, i) => row !== this.#place.children[i])) this.#place.replaceChildren(...rows);
    if (!this.#place.querySelector('[tabindex="0"]')) this.#place.querySelector('.tile')?.setAttribute('tabindex', '0');
    this.#explain();
  }

  #row(member, replicas) {
    let row = this.#rows.get(member);
    if (!row) this.#rows.set(member, row = { element: h('div', { class: 'row' }, h('span'), h('div', { class: 'tiles' })), tiles: new Map() });
    const [name, place] = row.element.children;
    say(name, this.#cluster.nameOf(member));
    const tiles = replicas.map(([group, replica]) => {
      let tile = row.tiles.get(group.id);
      if (!tile) row.tiles.set(group.id, tile = h('button', { type: 'button', tabindex: '-1', 'data-group': group.id }, String(group.partition)));
      const role = this.#cluster.roleOf(group, replica);
      if (tile.role_ !== role) {
        tile.role_ = role;
        tile.className = `tile ${role}${group.id === this.#marked ? ' same' : ''}`;
        tile.setAttribute('aria-label', `Partition ${group.partition}: ${this.#cluster.nameOf(member)} ${words[role]}`);
      }
      return tile;
    });
    if (tiles.length !== place.childElementCount || tiles.some((tile, i) => tile !== place.children[i])) {
      place.replaceChildren(...tiles);
      for (const [id, tile] of row.tiles) if (!tile.isConnected && !tiles.includes(tile)) row.tiles.delete(id);
    }
    return row.element;
  }

  #mark(group) {
    if (group === this.#marked) return;
    for (const tile of this.#place.querySelectorAll('.same')) tile.classList.remove('same');
    for (const tile of this.#place.querySelectorAll(`[data-group="${group}"]`)) tile.classList.add('same');
    this.#marked = group;
  }

  #followersOf(group) { return group.replicas.map(r => r[0]).filter(m => m !== group.leader).map(m => this.#cluster.nameOf(m)); }

  #explain() {
    const chosen = this.#cluster?.groups.get(this.#chosen);
    fill($('#map-choices'), chosen && [chosen.partition, this.#followersOf(chosen)], facts => facts ? leadersFor(...facts) : []);
    const group = this.#cluster?.groups.get(this.#pointed) ?? chosen;
    this.#mark(group?.id);
    if (!group) return say(this.#detail, 'Point at a partition to see its replicas, or click it to select it.');
    const others = this.#followersOf(group);
    const leader = group.leader ? `${this.#cluster.nameOf(group.leader)} leads in term ${group.term}` : 'no leader';
    say(this.#detail, [`Partition ${group.partition}: ${leader}`, others.length && `${list(others)} ${others.length > 1 ? 'follow' : 'follows'}`, group.bytes && bytes(group.bytes), group.underWay]
      .filter(Boolean).join(' · '));
  }

  /** The map is a single tab stop. The arrow keys move between tiles. */
  #move(event) {
    const tile = event.target.closest('.tile');
    const tiles = [...this.#place.querySelectorAll('.tile')];
    const at = tiles.indexOf(tile);
    const beside = way => {
      const row = tile.closest('.row')[way];
      return row && (row.querySelector(`[data-group="${tile.dataset.group}"]`) ?? row.querySelector('.tile'));
    };
    const next = { ArrowRight: () => tiles[at + 1], ArrowLeft: () => tiles[at - 1], ArrowDown: () => beside('nextElementSibling'), ArrowUp: () => beside('previousElementSibling') }[event.key]?.();
    if (!next) return;
    event.preventDefault();
    tile.tabIndex = -1;
    next.tabIndex = 0;
    next.focus();
  }
}
