import { ask } from './api.js';
import { pathOf } from './workflow-parts.js';

/** One row of a timeline: an operation with all its entries, or a single event of the instance. */
class Row {
  entries = [];
  outcome;
  /** When the instance ended or a restart discarded the operation, if it had no outcome by then. */
  abandonedMs;

  get first() { return this.entries[0]; }

  get isOperation() { return this.first.type === 'SCHEDULED'; }

  get isOpen() { return this.isOperation && !this.outcome && !this.abandonedMs; }

  get error() { return this.entries.findLast(entry => entry.error)?.error; }

  /** The first attempt can begin before its operation has committed. */
  get startMs() { return Math.min(this.first.timeMs, this.entries.find(entry => entry.attemptMs)?.attemptMs || Infinity); }

  /** An open operation extends to its due time, and at least to the present. */
  get endMs() {
    const last = this.entries.at(-1);
    return this.isOpen ? Math.max(Date.now(), last.timeMs, last.dueMs, this.first.dueMs) : this.outcome?.timeMs ?? this.abandonedMs ?? last.timeMs;
  }

  add(entry) {
    this.entries.push(entry);
    // A restart can discard a cancellation alone, which opens the operation again.
    if (entry.type.startsWith('OPERATION_') && entry.isDiscarded === this.first.isDiscarded) this.outcome = entry;
    if (entry.type === 'ABANDONED' && !entry.isDiscarded) this.abandonedMs = entry.timeMs;
  }
}

/** Reads the history of an instance page by page, and groups its entries into rows. */
export class History {
  state;
  rows = [];
  length = 0;
  #operations = new Map();
  #unsettled = new Set();
  #instance;

  constructor(instance) { this.#instance = instance; }

  /** Identifies the entries that have been read. A new run replaces them, and a restart or a retry changes them. */
  get edition() { return `${this.state?.runId}/${this.state?.restarts.length}/${this.state?.retries?.map(retry => retry.to)}`; }

  async readPage() {
    const page = await ask(`${pathOf(this.#instance)}/history`, { after: this.length });
    const before = this.edition;
    this.state = page.state;
    if (this.length > 0 && this.edition !== before) return this.#clear();
    for (const entry of page.entries) {
      this.#add({ ...entry, timeMs: Number(entry.timeMs), dueMs: Number(entry.dueMs), attemptMs: Number(entry.attemptMs) });
    }
  }

  #clear() {
    this.rows = [];
    this.length = 0;
    this.#operations.clear();
    this.#unsettled.clear();
  }

  #add(entry) {
    const row = (entry.type !== 'SCHEDULED' && this.#operations.get(entry.operation)) || new Row();
    if (!row.first) this.rows.push(row);
    row.add(entry);
    this.length = entry.position;
    if (row.isOperation) this.#operations.set(entry.operation, row);
    if (row.isOpen) this.#unsettled.add(row);
    else this.#unsettled.delete(row);
    if (entry.type === 'ENDED' || entry.type === 'RESTARTED') this.#abandon(entry);
  }

  #abandon(cause) {
    const isFinal = cause.type === 'ENDED' && !cause.isDiscarded;
    for (const row of this.#unsettled) {
      if (isFinal || row.first.isDiscarded) row.abandonedMs ??= cause.timeMs;
    }
  }
}
