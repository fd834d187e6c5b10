// Hot keys and shards, slow commands, users and databases, and the transactions that are under way.

import { el, show } from "./dom.js";
import { UNKNOWN, bytes, clock, count, duration, latency, plural } from "./format.js";
import { keyName, meter, pill, remark, shardColour, shardName, table } from "./parts.js";

const NAMED_MAX = 6;

/** @param {(number | string)[]} items */
function list(items) {
  const more = items.length > NAMED_MAX ? ` and ${items.length - NAMED_MAX} more` : "";
  return items.length === 0 ? UNKNOWN : items.slice(0, NAMED_MAX).join(", ") + more;
}

/**
 * @param {import("./types.js").HotShard} item
 * @param {import("./types.js").HotShard} hottest
 */
function rates(item, hottest) {
  const part = item.operations_per_second / hottest.operations_per_second;
  return [count(item.reads_per_second), count(item.writes_per_second), meter(part, shardColour(item.shard))];
}

/** @param {import("./types.js").Hot} hot */
function showHot({ keys, shards, missing }) {
  const keyRows = keys.map((key) => [
    [keyName(key), key.database === 0 ? null : el("span.faint", ` in database ${key.database}`)],
    shardName(key.shard),
    ...rates(key, keys[0]),
  ]);
  show("hot-keys", [
    keys.length === 0 ? remark("No key stands out.") : table(["Key", "Shard", "#Reads", "#Writes", "Load"], keyRows),
    ...missing.slice(0, NAMED_MAX).map(({ node, address, why }) => remark(`Not counted: node ${node || address} ${why}.`)),
  ]);
  const shardRows = shards.map((shard) => [shardName(shard.shard), ...rates(shard, shards[0])]);
  show("hot-shards", shards.length === 0 ? remark("No shard is busy.") : table(["Shard", "#Reads", "#Writes", "Load"], shardRows));
}

/** @param {import("./types.js").Txn} txn */
function txnRow(txn) {
  const locks = txn.parts.flatMap((part) => part.locks).slice(0, NAMED_MAX);
  const blocked = txn.parts.flatMap((part) => (part.blocked === null ? [] : [part.blocked])).slice(0, NAMED_MAX);
  return [
    el("span.mono", txn.id),
    txn.age_ms < 10000 ? latency(1000 * txn.age_ms) : duration(txn.age_ms),
    txn.state,
    shardName(txn.coordinator),
    list(txn.participants),
    list(txn.awaited),
    el("div.chips", [count(txn.locks_held), ...locks.map(keyName)]),
    blocked.length === 0 ? UNKNOWN : el("div.chips", [...blocked.map(keyName), el("span.faint", `held by ${list(txn.waits_for)}`)]),
  ];
}

/** @param {import("./types.js").Txns} txns */
function showTxns({ list: txns, count: total, all_asked: allAsked, missing }) {
  const heads = ["Id", "#Age", "State", "Coordinator", "Shards", "Awaits shards", "Locks", "Waits for key"];
  show("txns", [
    txns.length === 0 ? remark("None was seen at this instant.") : table(heads, txns.map(txnRow)),
    total > txns.length ? remark(`${count(total - txns.length)} younger ones are not listed.`) : null,
    allAsked ? null : remark("Only the shards with the oldest locks were asked. `torc-admin txn list` asks all."),
    ...missing.map(({ shard, why }) => remark(`Transactions of shard ${shard} may be missing: ${why}.`)),
  ]);
}

/**
 * @param {import("./types.js").SlowCommand[]} commands
 * @param {import("./types.js").Cluster} cluster
 */
function showSlow(commands, { routers }) {
  const rows = commands.map((slow) => [
    clock(slow.at_ms),
    latency(slow.took_us),
    keyName({ key: `${slow.command} ${slow.argument}`.trim(), cut: slow.words > 2 }),
    el("span.mono", slow.cause),
    slow.shard === null ? UNKNOWN : shardName(slow.shard),
    keyName({ key: `${slow.address} ${slow.name}`.trim(), cut: false }),
    el("span.mono", list(routers.filter(({ instance }) => instance === slow.instance).map(({ address }) => address))),
  ]);
  show("slow", rows.length === 0
    ? remark("No router has a recent entry in its SLOWLOG.")
    : table(["Time", "#Took", "Command", "Main cause", "Shard", "Client", "Router"], rows));
}

/** @param {import("./types.js").Tenants} tenants */
function showTenants({ users, databases, missing_shards: missing, users_left_out: isCut }) {
  const userRows = users.map((use) => [
    [keyName({ key: use.user, cut: false }), use.waits ? pill("paced", "at its limit") : null],
    count(use.clients), count(use.commands_per_s), bytes(use.bytes_in_per_s), bytes(use.bytes_out_per_s),
  ]);
  show("users", [
    users.length === 0 ? remark("No stored user has a connection.")
      : table(["User", "#Clients", "#Commands/s", "#In/s", "#Out/s"], userRows),
    isCut ? remark("The users that use least are left out.") : null,
  ]);
  const rows = databases.map((one) => [
    [`${one.database} `, one.full ? pill("degraded", "full") : null], bytes(one.bytes), bytes(one.quota_bytes),
  ]);
  show("databases", [
    table(["Database", "#Stored", "#Quota"], rows),
    missing === 0 ? null : remark(`These sums lack ${plural(missing, "shard")}.`),
  ]);
}

/**
 * @param {import("./types.js").Report} report
 * @param {import("./types.js").Cluster} cluster
 */
export function showActivity({ activity }, cluster) {
  if (activity === null) return;
  showHot(activity.hot);
  showSlow(activity.slow, cluster);
  showTenants(activity.tenants);
  if (activity.txns === null) show("txns", remark("No node that answers has the cluster map."));
  else showTxns(activity.txns);
}
