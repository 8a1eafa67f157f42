// The nodes as a grid of cards. Only the rows near the screen are drawn, so a thousand nodes cost as much as fifty.

import { cluster, podsOn } from '../cluster/store.js';
import { sortNames } from '../cluster/table.js';
import { ArrowKeys } from '../ui/arrow-keys.js';
import { matchesPod, NoMatch } from '../ui/filter.js';
import { useWidth } from '../ui/hooks.js';
import { html, useLayoutEffect, useRef, useState } from '../ui/html.js';
import { Card, Empty } from '../ui/parts.js';
import { nodeState } from '../ui/status.js';
import { useMovingPods } from './moves.js';
import { NodeCard } from './node-card.js';

// The most detailed that fits. The height is a guess for rows that have not been drawn yet.
const densities = [
  { name: 'named', maxNodes: 12, maxPods: 80, width: 290, height: 220 },
  { name: 'roomy', maxNodes: 36, maxPods: Infinity, width: 260, height: 180 },
  { name: 'dense', maxNodes: Infinity, maxPods: Infinity, width: 165, height: 100 },
];

const NEAR = '400px';
// The least that the page has above the map.
const ABOVE = 250;

/** Pods may name nodes that the user cannot list, or that are gone. Pods without a node come last, so that no card shifts for them. */
function cardNames() {
  const unlisted = sortNames([...cluster.podsByNode.keys()].filter(name => name && !cluster.nodes.has(name)));
  return [...cluster.nodes.rows.map(node => node.name), ...unlisted, ...cluster.podsByNode.has('') ? [''] : []];
}

function isShown(name, filter) {
  const node = cluster.nodes.get(name);
  return node && !filter.namespace && filter.matches(`${name} ${nodeState(node)}`) || podsOn(name).some(pod => matchesPod(filter, pod));
}

const chunks = (items, size) =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, index) => items.slice(index * size, (index + 1) * size));

export function NodeGrid({ filter }) {
  const grid = useRef();
  const width = useWidth(grid);
  useMovingPods(grid);
  const all = cardNames();
  const names = filter.active ? all.filter(name => isShown(name, filter)) : all;
  const nodes = names.filter(Boolean);
  const pods = names.reduce((total, name) => total + (cluster.podsByNode.get(name)?.size ?? 0), 0);
  const density = densities.find(({ maxNodes, maxPods }) => nodes.length <= maxNodes && pods <= maxPods);
  const columns = Math.max(1, Math.min(Math.floor(width / density.width), nodes.length > 1 ? nodes.length : names.length));
  const rows = width ? chunks(names, columns) : [];
  return html`
    <section ref=${grid} class="map ${density.name}" style=${{ '--columns': columns }}>
      <h2 class="unseen">Nodes and their pods</h2>
      ${names.length > 0 ? html`
        <${ArrowKeys} label="Nodes and their pods" name="map-rows">
          ${rows.map((row, index) => html`
            <${Row} key=${index} names=${row} filter=${filter} height=${density.height} named=${density.name === 'named'}
              always=${density.name !== 'dense' || index === 0 || index === rows.length - 1}
              atFirst=${ABOVE + index * density.height < innerHeight} />`)}
        <//>` : html`
        <${Card}>
          ${all.length ? html`<${NoMatch} />` : html`<${Empty} title="Nothing to show">Your role shows no nodes and no pods.<//>`}
        <//>`}
    </section>`;
}

/** The first and last rows are always drawn, for the Home and End keys. So is the row with the focus. */
function Row({ names, filter, named, height, always, atFirst }) {
  const row = useRef();
  const [near, setNear] = useState(atFirst);
  const lastHeight = useRef(height);
  useLayoutEffect(() => {
    const observer = new IntersectionObserver(entries => {
      const { isIntersecting, boundingClientRect, target } = entries.at(-1);
      lastHeight.current = boundingClientRect.height;
      setNear(isIntersecting || target.contains(document.activeElement));
    }, { rootMargin: NEAR });
    observer.observe(row.current);
    return () => observer.disconnect();
  }, []);
  const drawn = near || always;
  return html`
    <div ref=${row} class="map-row" style=${{ height: drawn ? '' : `${lastHeight.current}px` }}>
      ${drawn && names.map(name => html`
        <${NodeCard} key=${name} name=${name} node=${cluster.nodes.get(name)} usage=${cluster.usage.get(name)} pods=${podsOn(name)}
          filter=${filter} named=${named} />`)}
    </div>`;
}
