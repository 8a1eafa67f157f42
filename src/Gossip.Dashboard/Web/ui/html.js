// Templates make DOM nodes, so a value in one is always text. Nothing in the dashboard sets innerHTML.

import htm from '../vendor/htm/htm.js';
import { Component, h } from '../vendor/preact/preact.js';

export { render } from '../vendor/preact/preact.js';
export { useEffect, useErrorBoundary, useLayoutEffect, useMemo, useRef, useState } from '../vendor/preact/hooks.js';

export const html = htm.bind(h);

/** A component that is drawn again only when one of its properties is another value. */
export const memo = draw => class extends Component {
  shouldComponentUpdate(next) {
    return Object.keys(next).some(name => next[name] !== this.props[name]);
  }

  render(props) {
    return draw(props);
  }
};
