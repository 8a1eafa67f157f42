// Values kept in the browser. If storage is blocked, they last until the page is closed.

const unsaved = new Map();

// One origin may mount several dashboards, each under a path of its own.
const keyOf = name => `gossip.${name}:${location.pathname}`;

export function load(name) {
  try {
    return unsaved.get(name) ?? localStorage.getItem(keyOf(name));
  } catch {
    return null;
  }
}

export function save(name, value) {
  try {
    localStorage.setItem(keyOf(name), value);
  } catch {
    unsaved.set(name, value);
  }
}
