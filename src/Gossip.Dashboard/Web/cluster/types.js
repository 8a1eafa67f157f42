// What the node sends. Times are Unix milliseconds, CPU is in millicores, and memory in bytes. Every string is users' text.

/**
 * @typedef {object} Node
 * @property {string} name
 * @property {'alive'|'suspect'|'dead'|'away'|'left'} state
 * @property {boolean} ready
 * @property {boolean} cordoned
 * @property {boolean} voter
 * @property {string} version
 * @property {string[]} conditions Only what is wrong.
 * @property {{capacity: number, reserved: ?number}} cpu `reserved` is null until the node has reported it.
 * @property {{capacity: number, reserved: ?number}} memory
 */

/**
 * What is used of a node's capacity, and the machine that the node is on. Its pairs are CPU and memory too.
 * @typedef {[cpu: number, memory: number, machine?: {id: string, used: [number, number], size: [number, number]}]} Usage
 */

/**
 * @typedef {object} Pod
 * @property {string} key `namespace/name`.
 * @property {string} slot The same for a pod and its replacements.
 * @property {string} workload `Kind/namespace/name`. The kind of a bare pod is `Pod`.
 * @property {string} node Empty while no node has it.
 * @property {'pending'|'starting'|'ready'|'unready'|'failing'|'terminating'|'succeeded'|'failed'} state
 * @property {string} reason
 * @property {number} restarts
 * @property {[kind: string, id: string]} [ofKind] Of a host app's pod or instance. The id of an unclaimed warm pod is empty.
 * @property {{state: 'moving'|'moved'|'stayed', from: string, to: string, why: string, message: string}} [move]
 */

/**
 * @typedef {{key: string, desired: number, ready: number, updated: number, state: string, host?: boolean}} Workload
 * @typedef {{key: string, type: string, address: string, ports: string[], ready: number, notReady: number, asleep?: boolean}} Service
 * @typedef {{type: 'pod'|'workload'|'node'|'cluster'|'host'|'queue'|'schedule', key: string}} Subject
 * @typedef {{kind: string, severity: 'critical'|'warning', subject: Subject, workload?: string, count: number, message: string}} Problem
 * @typedef {{type: 'Normal'|'Warning', reason: string, message: string, count: number, last: number, about: string}} ClusterEvent
 */

/**
 * One line of the stream. With `reset` it holds everything; otherwise each row replaces the row of the same key.
 * @typedef {object} Frame
 * @property {number} now
 * @property {boolean} [reset]
 * @property {boolean} [changed] Something changed, perhaps only in a detail that frames do not carry.
 * @property {string} [self]
 * @property {string} [user]
 * @property {{nodes: boolean, pods: 'all'|'some'|'none', host: boolean}} [sees]
 * @property {Node[]} [nodes]
 * @property {Object<string, ?Usage>} [usage] By node.
 * @property {Workload[]} [workloads]
 * @property {[string, string, string, string, string, number][]} [pods] The fields of a Pod, in order.
 * @property {Service[]} [services]
 * @property {{total: number, items: Problem[]}} [problems]
 * @property {{nodes?: string[], workloads?: string[], pods?: string[], services?: string[]}} [gone]
 */

export {};
