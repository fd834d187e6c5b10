// Hot keys and shards, and the transactions that are under way.

import { el, show } from "./dom.js";
import { UNKNOWN, count, duration, latency } from "./format.js";
import { keyName, meter, remark, shardColour, shardName, table } from "./parts.js";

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

/** @param {import("./types.js").Report} report */
export function showActivity({ activity }) {
  if (activity === null) return;
  showHot(activity.hot);
  if (activity.txns === null) show("txns", remark("No node that answers has the cluster map."));
  else showTxns(activity.txns);
}
