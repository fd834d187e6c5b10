// The report that the console process serves at /report. Only the type checker reads this file.
// Times that end in _ms are Unix times by the clock of that process, or durations.

/**
 * @typedef {object} Report
 * @property {number} at_ms When the nodes were last asked.
 * @property {number} usage_ms When the nodes were last asked for the Usage. 0: never.
 * @property {number} lost_ms Since when no node has answered. 0: one does.
 * @property {Cluster | null} cluster The last state in which a node has answered.
 * @property {{hot: Hot, txns: Txns | null, slow: SlowCommand[], tenants: Tenants} | null} activity
 * @property {Series} series
 * @property {TimelineEvent[]} events The oldest first.
 */

/**
 * @typedef {object} Cluster Made by state.c.
 * @property {number} at_ms
 * @property {string} id
 * @property {string} health healthy, degraded or unavailable.
 * @property {Problem[]} problems
 * @property {Cause[]} causes The worst first.
 * @property {number} problems_left_out
 * @property {string[]} notes
 * @property {string[]} warnings
 * @property {string[]} settings Where processes differ, or await a restart.
 * @property {string | null} preferred_zone
 * @property {ClusterNode[]} nodes
 * @property {Machine[]} machines By zone and name.
 * @property {{routers: ClientFigures | null, libtorc: ClientFigures | null, by_router: (ClientFigures & {instance: string})[]}} clients
 * @property {{node: number | null, router: string | null, text: string}[]} pacing
 * @property {Router[]} routers
 * @property {boolean} knows_all_routers
 * @property {Shard[]} shards Ascending, with shard 0.
 * @property {Ring} ring
 * @property {Decision[]} decisions The oldest first.
 * @property {string} balanced_by vnodes, size or load.
 * @property {Order | null} order The last one.
 * @property {Balancer | null} balancer
 * @property {(Progress & {archive: string, oldest_ms: number | null, journal_bytes: number, journal_size_max: number}) | null} history
 * @property {(Progress & {paused: boolean}) | null} standby
 */

/**
 * @typedef {object} Progress What the recorder or the standby's loader has last reported. null: not known.
 * @property {number | null} point
 * @property {number | null} point_ms
 * @property {number | null} lag_ms
 * @property {number | null} vnodes_missing
 */

/**
 * @typedef {object} SlowCommand Made by slow.c.
 * @property {number} at_ms
 * @property {number} took_us
 * @property {string} command
 * @property {string} argument The first one.
 * @property {number} words
 * @property {string} address That of the client.
 * @property {string} name The client's name.
 * @property {string} instance That of the router.
 * @property {string} cause
 * @property {number | null} shard
 */

/**
 * @typedef {object} Tenants As in `torc-admin usage --json`.
 * @property {{database: number, bytes: number, quota_bytes: number | null, full: boolean}[]} databases
 * @property {number} missing_shards
 * @property {{user: string, clients: number, commands_per_s: number, bytes_in_per_s: number,
 *   bytes_out_per_s: number, waits: boolean}[]} users
 * @property {boolean} users_left_out
 */

/**
 * @typedef {object} Problem
 * @property {string} code
 * @property {number | null} node
 * @property {number | null} shard
 * @property {string} health The health of a cluster that has only this problem.
 * @property {string} text What is wrong.
 * @property {string} advice What to do. Empty: the text says it.
 * @property {string} manual
 * @property {number} since_ms
 */

/**
 * @typedef {object} ClusterNode An unreachable node has only the first six fields, and two that only timeline.c reads.
 * @property {number} node
 * @property {string} address
 * @property {string | null} host
 * @property {string | null} zone
 * @property {string} state active, draining or leaving.
 * @property {boolean} answers
 * @property {string} version
 * @property {number} uptime_ms
 * @property {number} log_bytes
 * @property {number} disk_free_bytes
 * @property {number} disk_needed_bytes
 * @property {number} disk_ms
 * @property {number} link_ms
 * @property {number | null} memory_resident
 * @property {number | null} memory_budget
 */

/**
 * @typedef {{node: number, votes: boolean, leaves: boolean, runs: boolean, lag: number}} Replica
 * @typedef {{shard: number, consensus: string, leader: number | null, keys: number | null,
 *   bytes: number | null, starts: boolean, replicas: Replica[], redundancy: string | null,
 *   working_replicas: number | null, wanted_replicas: number | null}} Shard
 *   A shard that starts has neither a leader nor vnodes yet, which is no outage.
 * @typedef {{machine: string, zone: string | null, state: string, nodes: number[], nodes_up: number, routers: string[],
 *   routers_up: number}} Machine As in `torc-admin status --json`.
 * @typedef {{code: string, title: string, health: string, problems: number[], effects: number[]}} Cause
 *   As in `torc-admin status --json`.
 * @typedef {{span_ms: number, commands_per_s: number, mean_us: number | null, p99_us: number | null, timeout: number,
 *   unknown: number, disk_full: number, other: number}} ClientFigures As in `torc-admin status --json`.
 * @typedef {{address: string, instance: string, throttled_clients: number | null, state: string, zone: string | null,
 *   version: string | null, silent_ms: number, clients: number | null,
 *   commands_per_s: number | null, certificate_expires_ms: number | null,
 *   cut_off: boolean | null}} Router As in `torc-admin status --json`.
 * @typedef {{vnode: number, from: number, to: number, step: string, sent_bytes: number, obstacle: string}} Move
 * @typedef {{owners: number[], targets: number[], decided_by: Column, came_from: number[], left: number, paused: boolean,
 *   moves: Move[]}} Ring came_from has the previous shard of a vnode whose move the console has seen, and else 0 or nothing.
 *   decided_by has null for a vnode whose decision is not kept, and 0 or nothing for one that has never moved.
 * @typedef {{number: number, time_ms: number, moves: string, count: number, text: string}} Decision
 *   As in `torc-admin ring show --json`.
 * @typedef {{title: string, state: string, began_ms: number, step: string, text: string, hint: string, blocked: boolean,
 *   bytes_left: number | null, left_ms: number | null, percent: number | null, is_under_way: boolean}} Order
 *   As in `torc-admin status --json`.
 * @typedef {{mode: string, by: string, tolerance_percent: number, after_ms: number, window: string | null, state: string | null,
 *   text: string, recommendation: Decision | null}} Balancer As in `torc-admin status --json`.
 */

/**
 * @typedef {"bytes" | "keys" | "load_per_minute" | "reads_per_minute" | "writes_per_minute" | "read_bytes_per_minute"
 *   | "written_bytes_per_minute"} FigureField
 * @typedef {Record<FigureField, number | null>} Figure As in `torc-admin ring show --json`.
 * @typedef {Figure & {shard: number, size_ratio: number | null, load_ratio: number | null}} ShardFigure
 * @typedef {{missing: string, shards: ShardFigure[], vnodes: Record<FigureField, Column> | null,
 *   names: Record<number, string> | null}} Usage `names` has the hash tag or key that fills a large vnode.
 *   Made by usage.c, and served at /usage. `missing` says why a figure is null.
 */

/**
 * @typedef {(number | null)[]} Column
 * @typedef {{at_ms: number[], health: string[], requests: Column, syncs: Column, commit_us: Column,
 *   commit_p99_us: Column, vnodes_left: Column, commands: Column, command_us: Column, command_p99_us: Column,
 *   calls: Column, call_p99_us: Column, failures: Column, other_errors: Column}} Series
 *   Made by series.c. Commands pass routers, and calls are libtorc's. The health may also be "paced" or "lost".
 * @typedef {{at_ms: number, kind: string, tone: string, text: string, code?: string}} TimelineEvent
 *   Made by timeline.c. The tone is a health, "paced", "change" or "routine".
 */

/**
 * @typedef {{shard: number, leader: number | null, operations_per_second: number, reads_per_second: number,
 *   writes_per_second: number}} HotShard
 * @typedef {HotShard & {key: string, cut: boolean, database: number, vnode: number}} HotKey
 * @typedef {{keys: HotKey[], shards: HotShard[], missing: {node: number | null, address: string, why: string}[]}} Hot
 *   As `torc-admin hot --json`.
 * @typedef {{key: string, cut: boolean, mode: string}} Lock
 * @typedef {{id: string, age_ms: number, state: string, coordinator: number, participants: number[],
 *   awaited: number[], locks_held: number, waits_for: string[],
 *   parts: {locks: Lock[], blocked: Lock | null}[]}} Txn As in `torc-admin txn list --json`.
 * @typedef {{list: Txn[], count: number, all_asked: boolean, missing: {shard: number, why: string}[]}} Txns
 */

export {};
