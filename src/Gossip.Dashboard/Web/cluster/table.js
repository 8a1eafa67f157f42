const digits = /\d+/g;

/** A string that sorts `node-2` before `node-10`. Much faster than a collator over thousands of names. */
const rank = key => key.replace(digits, number => number.padStart(10, '0'));

/** @returns {string[]} The names in natural order. */
export const sortNames = names =>
  Array.from(names, name => [rank(name), name]).sort(([a], [b]) => a < b ? -1 : a > b ? 1 : 0).map(([, name]) => name);

/** Rows by key, which are sorted only when they are listed. */
export class Table extends Map {
  #keys = null;
  #rows = null;

  set(key, row) {
    if (!this.has(key)) this.#keys = null;
    this.#rows = null;
    return super.set(key, row);
  }

  delete(key) {
    this.#keys = this.#rows = null;
    return super.delete(key);
  }

  /** The rows by key. It is the same array until a row changes, so views can compare it by identity. */
  get rows() {
    this.#keys ??= sortNames(this.keys());
    return this.#rows ??= this.#keys.map(key => this.get(key));
  }
}
