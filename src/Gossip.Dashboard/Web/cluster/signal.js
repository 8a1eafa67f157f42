/** Tells its listeners that something happened. */
export class Signal {
  #listeners = new Set();

  /** @returns {() => void} A function that stops listening. */
  listen(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  emit(value) {
    for (const listener of [...this.#listeners]) listener(value);
  }
}

/** Waits for that many milliseconds, or until the AbortSignal fires. */
export const sleep = (milliseconds, abort) => new Promise(resolve => {
  const wake = () => {
    clearTimeout(timer);
    abort?.removeEventListener('abort', wake);
    resolve();
  };
  const timer = setTimeout(wake, abort?.aborted ? 0 : milliseconds);
  abort?.addEventListener('abort', wake);
});
