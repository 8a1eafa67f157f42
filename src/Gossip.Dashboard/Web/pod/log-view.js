import { lineElement } from './log-text.js';

export const MAX_LINES = 5_000;
const MAX_LINE_LENGTH = 16_384;
// Long lines fill the view sooner.
const MAX_CHARACTERS = 2_000_000;
const DRAW_EVERY = 50;

const cut = line => line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line;

/** Drops the oldest lines beyond the limits. @returns {number} How many. */
function trim(lines) {
  let kept = 0;
  for (let size = 0; kept < Math.min(lines.length, MAX_LINES) && size < MAX_CHARACTERS; kept++) size += lines.at(-1 - kept).length;
  return lines.splice(0, lines.length - kept).length;
}

/** The last lines of a log in a scrolling element. It writes to the DOM itself, so that a new line costs one node. */
export class LogView {
  #element;
  #lines = [];
  /** How many of the lines, from the first, are in the element. After them comes the unfinished line, if there is one. */
  #drawn = 0;
  #dropped = 0;
  #unfinished = '';
  #search = '';
  #timer = 0;
  #isCut = false;
  #report;

  /** @param {(shown: {lines: number, matches: number, isCut: boolean}) => void} report Called after each change of the element. */
  constructor(element, report) {
    this.#element = element;
    this.#report = report;
  }

  clear() {
    this.#lines = [];
    this.#unfinished = '';
    this.#drawn = this.#dropped = 0;
    this.#isCut = false;
    this.#element.replaceChildren();
    this.#count();
  }

  append(text) {
    const lines = (this.#unfinished + text).split('\n').map(cut);
    this.#unfinished = lines.pop();
    this.#lines = this.#lines.concat(lines);
    const trimmed = trim(this.#lines);
    const dropped = Math.min(trimmed, this.#drawn);
    this.#isCut ||= trimmed > 0;
    this.#drawn -= dropped;
    this.#dropped += dropped;
    this.#timer ||= setTimeout(() => this.#draw(), DRAW_EVERY);
  }

  /** Shows only the lines that contain the text. */
  search(text) {
    this.#search = text.toLowerCase();
    for (const line of this.#element.children) this.#filter(line);
    this.scrollToEnd();
    this.#count();
  }

  get isAtEnd() {
    const { scrollHeight, scrollTop, clientHeight } = this.#element;
    return scrollHeight - scrollTop - clientHeight < 24;
  }

  scrollToEnd() {
    this.#element.scrollTop = this.#element.scrollHeight;
  }

  #filter(line) {
    line.hidden = this.#search !== '' && !line.textContent.toLowerCase().includes(this.#search);
    return line;
  }

  #draw() {
    const element = this.#element;
    const follow = this.isAtEnd;
    for (; this.#dropped > 0; this.#dropped--) element.firstChild.remove();
    element.children[this.#drawn]?.remove();
    const added = [...this.#lines.slice(this.#drawn), ...this.#unfinished ? [this.#unfinished] : []];
    element.append(...added.map(line => this.#filter(lineElement(line))));
    this.#drawn = this.#lines.length;
    this.#timer = 0;
    if (follow) this.scrollToEnd();
    this.#count();
  }

  #count() {
    const matches = this.#element.querySelectorAll(':scope > :not([hidden])').length;
    this.#report({ lines: this.#element.childElementCount, matches, isCut: this.#isCut });
  }
}
