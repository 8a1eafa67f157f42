/** A name with a string that sorts `node-2` before `node-10`, which is much faster than a collator over thousands of names. */
const ranked = name => ({ name, rank: name.replace(/\d+/g, number => number.padStart(10, '0')) });

const byRank = (a, b) => a.rank < b.rank ? -1 : a.rank > b.rank ? 1 : 0;

/** @returns {string[]} The names in natural order. */
export const sortNames = names => Array.from(names, ranked).sort(byRank).map(({ name }) => name);

/** Rows by key, which are sorted only when they are listed. */
export class Table extends Map {
  #order = [];
  #rows = null;

  set(key, row) {
    this.#rows = null;
    return super.set(key, row);
  }

  delete(key) {
    this.#rows = null;
    return super.delete(key);
  }

  /** The rows by key. It is the same array until a row changes, so views can compare it by identity. */
  get rows() {
    return this.#rows ??= this.#sorted().map(({ name }) => this.get(name));
  }

  /** It starts from the last order, because sorting what is nearly sorted takes linear time. */
  #sorted() {
    const kept = this.#order.filter(({ name }) => this.has(name));
    if (kept.length === this.size) return this.#order = kept;
    const known = new Set(kept.map(({ name }) => name));
    return this.#order = [...kept, ...[...this.keys()].filter(key => !known.has(key)).map(ranked)].sort(byRank);
  }
}
