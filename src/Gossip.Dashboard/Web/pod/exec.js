// A command in a container, over Kubernetes' channel protocol: the first byte of each WebSocket message says which stream it is.

import { escapeKey, token } from '../cluster/api.js';

const [STDIN, STDOUT, STDERR, STATUS, RESIZE] = [0, 1, 2, 3, 4];
// A long paste goes in parts, below any limit on the size of a message.
const MAX_MESSAGE = 16_384;

/**
 * @param {(bytes: Uint8Array) => void} output
 * @returns {{write: (text: string) => void, resize: (columns: number, rows: number) => void, close: () => void,
 *   ended: Promise<{exitCode?: number, message?: string, broken?: boolean}>}} `broken`: the connection failed, not the command.
 */
export function exec(pod, container, command, output) {
  const url = new URL(`api/pods/${escapeKey(pod)}/exec`, location.href);
  url.protocol = url.protocol.replace('http', 'ws');
  url.search = new URLSearchParams([
    ...Object.entries({ container, stdin: true, stdout: true, tty: true }), ...command.map(word => ['command', word]),
  ]);
  const socket = new WebSocket(url, ['v5.channel.k8s.io', `gossip.session.${token()}`]);
  socket.binaryType = 'arraybuffer';
  const early = [];
  let result = { broken: true, message: 'Cannot open the terminal. The container must be running, and any proxy must allow WebSockets.' };

  function send(channel, text) {
    if (socket.readyState === WebSocket.CONNECTING) return early.push([channel, text]);
    const bytes = new TextEncoder().encode(text);
    for (let start = 0; start < bytes.length && socket.readyState === WebSocket.OPEN; start += MAX_MESSAGE)
      socket.send(Uint8Array.of(channel, ...bytes.subarray(start, start + MAX_MESSAGE)));
  }

  socket.onopen = () => {
    result = { broken: true, message: 'The connection was lost.' };
    for (const message of early.splice(0)) send(...message);
  };
  socket.onmessage = ({ data }) => {
    const message = new Uint8Array(data);
    if (message.length < 2) return;
    if (message[0] === STDOUT || message[0] === STDERR) output(message.subarray(1));
    if (message[0] === STATUS) result = toResult(JSON.parse(new TextDecoder().decode(message.subarray(1))));
  };
  return {
    write: text => send(STDIN, text),
    resize: (columns, rows) => send(RESIZE, JSON.stringify({ Width: columns, Height: rows })),
    close: () => socket.close(),
    ended: new Promise(resolve => socket.onclose = () => resolve(result)),
  };
}

function toResult({ status, details, message }) {
  if (status === 'Success') return { exitCode: 0 };
  const code = details?.causes?.find(cause => cause.reason === 'ExitCode');
  return code ? { exitCode: Number(code.message) } : { message };
}
