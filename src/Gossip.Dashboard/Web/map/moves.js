// A pod that changes its node flies from the old card to the new one: its place is noted before the map is drawn again, and its new
// tile is animated from there.

import { updated } from '../cluster/store.js';
import { useLayoutEffect, useRef } from '../ui/html.js';

const FLIGHT = { duration: 900, easing: 'cubic-bezier(.5, 0, .2, 1)' };
const MAX_FLIGHTS = 200;

const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');

/** Where these pods' tiles are, if they are near the screen. It is relative to the map, which shifts when a problem appears above it. */
function locate(map, isWanted) {
  const origin = map.getBoundingClientRect();
  return [...map.querySelectorAll('[data-pod]')].filter(tile => isWanted(tile.dataset.pod)).slice(0, MAX_FLIGHTS).flatMap(tile => {
    const { x, y } = tile.getBoundingClientRect();
    return y < -innerHeight || y > 3 * innerHeight ? [] : [{ key: tile.dataset.pod, tile, x: x - origin.x, y: y - origin.y }];
  });
}

export function useMovingPods(map) {
  const departures = useRef(new Map()).current;
  useLayoutEffect(() => updated.listen(({ origins }) => {
    if (!origins.size || reducedMotion.matches) return;
    const successors = new Map([...origins].map(([key, origin]) => [origin, key]));
    for (const place of locate(map.current, key => successors.has(key))) departures.set(successors.get(place.key), place);

    // A pod may be replaced again before it was drawn.
    for (const [key, origin] of origins) if (!departures.has(key) && departures.has(origin)) departures.set(key, departures.get(origin));
  }), []);
  useLayoutEffect(() => {
    if (!departures.size) return;
    for (const { key, tile, x, y } of locate(map.current, key => departures.has(key))) {
      const from = departures.get(key);
      tile.animate([
        { translate: `${from.x - x}px ${from.y - y}px`, zIndex: 2 },
        { scale: 1.25, boxShadow: '0 6px 16px rgb(0 0 0 / .3)' },
        { translate: '0 0', zIndex: 2 },
      ], { ...FLIGHT, id: 'move' });
    }
    departures.clear();
  });
}
