import { html, useEffect, useRef, useState } from '../ui/html.js';
import { Notice } from '../ui/parts.js';
import { href } from '../ui/route.js';
import { ContainerChoice, forTerminal, useContainer } from './container-choice.js';

/** The words of a command line, in which quotes keep spaces. */
const words = line => Array.from(line.matchAll(/"([^"]*)"|'([^']*)'|\S+/g), ([word, double, single]) => double ?? single ?? word);

export function NotRunning({ pod, container: { name, state, reason, exitCode, message } }) {
  if (state === 'unknown' || !pod.node) return `No terminal can open, because ${pod.node ? pod.message : 'the pod has no node'}.`;
  const cause = [reason, exitCode !== undefined && `exit code ${exitCode}`, message].filter(Boolean).join(', ') || 'it has not started';
  return html`
    Container ${name} is not running: ${cause}. ${pod.can.log && html`
      <a href=${href(`pods/${pod.key}/logs`, { container: name })}>See its log</a>`}`;
}

/**
 * It stays mounted behind the pod's other tabs, so that a look at the log does not end the shell. It never connects by itself, and the
 * command is not in the URL: a link from elsewhere must not run anything.
 */
export function Terminal({ pod, shown }) {
  const screen = useRef();
  const button = useRef();
  const shell = useRef();
  const [{ open, message }, setStatus] = useState({ open: false, message: '' });
  const container = useContainer(pod, forTerminal);
  const isStopped = !open && container.state !== 'running';
  useEffect(() => () => shell.current?.dispose(), []);

  async function toggle(event) {
    event.preventDefault();
    if (open) return shell.current?.close();
    const command = words(new FormData(event.target).get('command'));
    setStatus({ open: true, message: '' });
    try {
      const { openShell } = await import('./shell.js');
      if (!screen.current) return;
      shell.current?.dispose();
      shell.current = openShell(screen.current, pod.key, container.name, command);
      setStatus({ open: false, message: await shell.current.ended });
      if (screen.current?.contains(document.activeElement)) button.current.focus();
    } catch (error) {
      setStatus({ open: false, message: `Cannot load the terminal: ${error.message}` });
    }
  }

  return html`
    <section class="card console" aria-label="Terminal" hidden=${!shown}>
      <form class="toolbar" onSubmit=${toggle}>
        <${ContainerChoice} pod=${pod} chosen=${container} disabled=${open} />
        <input name="command" placeholder="Command (default: a shell)" aria-label="Command" autocomplete="off" autocapitalize="off"
          spellcheck=${false} disabled=${open} />
        <button ref=${button} class=${open ? '' : 'primary'} disabled=${isStopped}>${open ? 'Disconnect' : 'Connect'}</button>
        <span class="status muted" role="status">${open ? html`<kbd>Shift</kbd> + <kbd>Tab</kbd> leaves the terminal` : message}</span>
      </form>
      ${isStopped && html`<${Notice}><${NotRunning} pod=${pod} container=${container} /><//>`}
      <div class="screen"><div ref=${screen} /></div>
    </section>`;
}
