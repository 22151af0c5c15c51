// The cluster state, assembled from the node's stream: the full state first, and then the changes.

/** How much history is kept: five minutes of chart points, and the latest events. */
const points = 300, events = 200;

/** The number of entries by which a healthy replica may lag, because they are in flight. */
const maxHealthyLag = 100;

export class Cluster {
  about = null;
  members = new Map();
  groups = new Map();
  events = new Map();
  load = [];
  archive = { gaps: [], versions: [] };
  warnings = [];
  starting = '';
  time = 0;

  take(update) {
    this.time = update.time;
    this.starting = update.starting ?? '';
    if (this.starting) return;
    if (update.all) {
      for (const rows of [this.members, this.groups, this.events]) rows.clear();
      this.load = [];
    }
    this.about = update.cluster;
    this.warnings = update.warnings;
    this.archive = update.archive?.[0] ?? this.archive;
    for (const row of update.members) this.members.set(row.id, row);
    for (const row of update.groups) this.groups.set(row.id, row);
    for (const row of update.events) this.events.set(row.id, row);
    for (const [name, keys] of Object.entries(update.gone ?? {})) for (const key of keys) this[name].delete(key);
    this.load.push(...update.load);
    this.load.splice(0, this.load.length - points);
    for (const id of [...this.events.keys()].slice(0, Math.max(0, this.events.size - events))) this.events.delete(id);
  }

  nameOf(member) { return this.members.get(member)?.name ?? ''; }

  /** The members that have not been removed, sorted by name. */
  get currentMembers() {
    return [...this.members.values()].filter(m => m.state !== 'Removed').sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  }

  /** The removed members whose replicas are still missing. The record of such a member expires, and only its uid remains. */
  get lostMembers() {
    const current = this.currentMembers.map(m => m.name);
    return (this.about.lostMembers ?? []).filter(name => !current.includes(name)).map(name =>
      [...this.members.values()].find(m => m.name === name) ?? { id: name, name, state: 'Removed', leads: 0, replicas: 0 });
  }

  get partitions() {
    return [...this.groups.values()].filter(g => g.partition !== undefined).sort((a, b) => a.partition - b.partition);
  }

  /** Returns the status of a replica: leads, follows, behind or lost. */
  roleOf(group, [member, behind, problem]) {
    if (!group.leader || !['Up', 'Leaving'].includes(this.members.get(member)?.state)) return 'lost';
    if (group.leader === member) return 'leads';
    return problem || behind > maxHealthyLag ? 'behind' : 'follows';
  }
}
