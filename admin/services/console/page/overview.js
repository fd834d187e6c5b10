// The first page: problems, what clients get, the ring, the machines and routers, and a little of the timeline.

import { linkTo } from "./address.js";
import { clientTiles, showClientCharts } from "./clients.js";
import { el, input, show } from "./dom.js";
import { count, plural } from "./format.js";
import { showHistory } from "./history.js";
import { isUp, machineTable } from "./machines.js";
import { showOrder } from "./order.js";
import { tile } from "./parts.js";
import { showProblems } from "./problems.js";
import { showRingCard } from "./ring_card.js";
import { showRouters } from "./routers.js";
import { eventList } from "./timeline.js";

/** @typedef {import("./types.js").Cluster} Cluster */

const RECENT_EVENTS = 6;

/**
 * @template T
 * @param {string} title
 * @param {T[]} items
 * @param {(item: T) => boolean} isGood
 * @param {string} tone For the case that not all are good.
 */
function shareTile(title, items, isGood, tone) {
  const good = items.filter(isGood).length;
  return tile(title, count(good), `of ${count(items.length)}`, good < items.length ? tone : "");
}

/** @param {Cluster} cluster */
function clusterTiles(cluster) {
  const { machines, nodes, shards } = cluster;
  const data = shards.filter(({ shard, starts }) => shard !== 0 && !starts);
  return [
    machines.length > 1
      ? shareTile("Machines up", machines, (machine) => isUp(machine, cluster), "degraded")
      : shareTile("Nodes answering", nodes, (node) => node.answers, "degraded"),
    shareTile("Data shards serving", data, (shard) => shard.leader !== null, "unavailable"),
    shareTile("Shards with all replicas", data, (shard) => shard.redundancy === "full", "degraded"),
  ];
}

/**
 * @param {import("./types.js").Report} report
 * @param {Cluster} cluster
 */
export function showOverview({ series, events }, cluster) {
  showProblems(cluster);
  showOrder(cluster, events);
  show("tiles", [...clientTiles(series, cluster), ...clusterTiles(cluster)]);
  showHistory(cluster);
  showRingCard(cluster, "overview-ring");
  showClientCharts(series, cluster, Number(input("span").value));
  show("node-rows", machineTable(cluster));
  showRouters(cluster);
  show("to-timeline", el("a", `all ${plural(events.length, "event")}`, { href: linkTo("timeline") }));
  // The first event of an instant is the cause of the others, so it must not be cut off.
  const recent = events.filter(({ at_ms: ms }) => ms >= events[Math.max(events.length - RECENT_EVENTS, 0)].at_ms);
  show("recent", eventList(recent, series));
}
