import { html, useEffect, useRef, useState } from '../ui/html.js';
import { chosenContainer, ContainerChoice } from './container-choice.js';

/** The words of a command line, in which quotes keep spaces. */
const words = line => Array.from(line.matchAll(/"([^"]*)"|'([^']*)'|\S+/g), ([word, double, single]) => double ?? single ?? word);

/**
 * It stays mounted behind the pod's other tabs, so that a look at the log does not end the shell. It never connects by itself, and the
 * command is not in the URL: a link from elsewhere must not run anything.
 */
export function Terminal({ pod, shown }) {
  const screen = useRef();
  const button = useRef();
  const shell = useRef();
  const [{ open, message }, setStatus] = useState({ open: false, message: '' });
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
      shell.current = openShell(screen.current, pod.key, chosenContainer(pod).name, command);
      setStatus({ open: false, message: await shell.current.ended });
      if (screen.current?.contains(document.activeElement)) button.current.focus();
    } catch (error) {
      setStatus({ open: false, message: `Cannot load the terminal: ${error.message}` });
    }
  }

  return html`
    <section class="card console" aria-label="Terminal" hidden=${!shown}>
      <form class="toolbar" onSubmit=${toggle}>
        <${ContainerChoice} pod=${pod} disabled=${open} />
        <input name="command" placeholder="Command (default: a shell)" aria-label="Command" autocomplete="off" autocapitalize="off"
          spellcheck=${false} disabled=${open} />
        <button ref=${button} class=${open ? '' : 'primary'}>${open ? 'Disconnect' : 'Connect'}</button>
        <span class="status muted" role="status">${open ? html`<kbd>Shift</kbd> + <kbd>Tab</kbd> leaves the terminal` : message}</span>
      </form>
      <div class="screen"><div ref=${screen} /></div>
    </section>`;
}
