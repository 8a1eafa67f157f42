// Turns a line of a log into text and coloured spans. Colour codes are kept, other escape sequences are dropped, and the remaining
// control characters are made visible, so that a line can neither hide nor rewrite anything.

// A control sequence with its parameters and command, a choice of character set, or a window title or link.
const escapes = /\x1b(?:\[([0-?]*)[ -/]*([@-~])|[()][0-~]|\][^\x07\x1b]*(?:\x07|\x1b\\))/g;
const controls = /[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]/g;

const visible = text =>
  text.replace(controls, character => character < ' ' ? `^${String.fromCharCode(character.charCodeAt() + 64)}` : '\ufffd');

/** The colour after a Select Graphic Rendition sequence: 1 to 6 for red to cyan. Black and white, unreadable in one theme, are 0. */
function nextColor(color, parameters) {
  const codes = parameters.split(';').map(Number);
  for (let index = 0; index < codes.length; index++) {
    const code = codes[index];
    if (code === 38 || code === 48) index += codes[index + 1] === 5 ? 2 : 4;
    if (code >= 31 && code <= 36 || code >= 91 && code <= 96) color = code % 10;
    else if ([0, 30, 37, 38, 39, 90, 97].includes(code)) color = 0;
  }
  return color;
}

const colored = (textContent, color) => Object.assign(document.createElement('span'), { className: `ansi-${color}`, textContent });

/** @returns {HTMLElement} */
export function lineElement(line) {
  const element = document.createElement('div');
  const parts = line.replace(/\r$/, '').split(escapes);
  for (let index = 0, color = 0; index < parts.length; index += 3) {
    const [text, parameters, command] = parts.slice(index, index + 3);
    if (text) element.append(color ? colored(visible(text), color) : visible(text));
    if (command === 'm') color = nextColor(color, parameters);
  }
  return element;
}
