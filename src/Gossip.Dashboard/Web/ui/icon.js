import { html } from './html.js';

const circle = 'M8 1.75a6.25 6.25 0 1 0 0 12.5a6.25 6.25 0 0 0 0-12.5';

const paths = {
  good: `${circle}M5.3 8.2l1.9 1.9 3.5-3.9`,
  warn: 'M8 2 1.5 13.5h13zM8 6.5v3.2M8 11.6v.1',
  bad: `${circle}M8 4.8v3.8M8 10.9v.1`,
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9M10.4 10.4 14 14',
  theme: `${circle}M8 2v12M8 5l3.8-1.6M8 8l5.6-2.4M8 11l6-2.6`,
  power: 'M8 2v6M4.6 4.2a5.2 5.2 0 1 0 6.8 0',
  play: 'M5 3v10l8-5z',
  close: 'M4 4l8 8M12 4l-8 8',
  next: 'M6 3.5 10.5 8 6 12.5',
};

/** A decorative icon: the text beside it, or the label of its button, says what it means. */
export const Icon = ({ name }) => html`<svg class="icon" viewBox="0 0 16 16" aria-hidden="true"><path d=${paths[name]} /></svg>`;
