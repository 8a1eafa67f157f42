// A shell on the screen. This module, and the terminal emulator with it, is loaded only when a terminal opens.

import { FitAddon } from '../vendor/xterm/addon-fit.js';
import { Terminal } from '../vendor/xterm/xterm.js';
import { exec } from './exec.js';

const BEST_SHELL = 'export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec "$0"';

// Tried in order. Some images have no PATH, and debug images keep their shell elsewhere.
const SHELLS = [['/bin/sh', '-c', BEST_SHELL], ['sh'], ['bash'], ['/busybox/sh']];

// What a runtime exits with when it cannot find or run the program.
const NOT_STARTED = [126, 127, 255];

await new Promise(resolve => document.head.append(Object.assign(
  document.createElement('link'), { rel: 'stylesheet', href: 'vendor/xterm/xterm.css', onload: resolve, onerror: resolve })));

/**
 * @param {string[]} command Empty for the first shell that starts.
 * @returns {{ended: Promise<string>, close: () => void, dispose: () => void}} `ended` says how it ended. The screen stays until disposed.
 */
export function openShell(element, pod, container, command) {
  const { fontFamily, color, backgroundColor } = getComputedStyle(element);
  const terminal = new Terminal({
    fontFamily, fontSize: 13, scrollback: 5_000, theme: { foreground: color, background: backgroundColor },
    linkHandler: { activate() {} }, // a program's output must not link anywhere
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(element);
  // The shell needs Tab and Escape, so Shift+Tab is the way out.
  terminal.attachCustomKeyEventHandler(event => !(event.key === 'Tab' && event.shiftKey));
  const observer = new ResizeObserver(() => element.clientWidth && fit.fit());
  observer.observe(element);
  fit.fit();
  terminal.focus();

  let session, typed, closed;
  terminal.onKey(() => typed = true);
  terminal.onData(text => session.write(text));
  terminal.onResize(({ cols, rows }) => session.resize(cols, rows));

  async function run() {
    let firstError;
    for (const candidate of command.length ? [command] : SHELLS) {
      terminal.reset();
      session = exec(pod, container, candidate, bytes => terminal.write(bytes));
      session.resize(terminal.cols, terminal.rows);
      const { exitCode, message, broken } = await session.ended;
      if (closed) return 'Disconnected.';
      const started = typed || exitCode !== undefined && !NOT_STARTED.includes(exitCode);
      if (started || command.length || broken) return message ?? `Exited with code ${exitCode}.`;
      firstError ??= message;
    }
    return `No shell started${firstError ? `: ${firstError}` : ''}. If the image has none, enter a command that it has.`;
  }

  const close = () => {
    closed = true;
    session.close();
  };
  return {
    ended: run(),
    close,
    dispose() {
      close();
      observer.disconnect();
      terminal.dispose();
    },
  };
}
