// The problems of host apps are not in the stream, because only a survey of all nodes finds them.

import { useResource } from '../ui/hooks.js';

const POLL = 5_000;

/** @returns {{total: number, items: import('../cluster/types.js').Problem[]}|undefined} Undefined until the first response. */
export function useHostProblems() {
  const { data, error } = useResource('host/problems', POLL);
  if (!error) return data;
  const message = `cannot check jobs and schedules: ${error.message}`;
  return { total: 1, items: [{ kind: 'unknown', severity: 'warning', subject: { type: 'host', key: '' }, count: 1, message }] };
}
