// The first page: problems, the ring, rates, the routers, and a little of the nodes and the timeline.

import { linkTo } from "./address.js";
import { Chart } from "./chart.js";
import { el, input, show } from "./dom.js";
import { count, latency, plural, short } from "./format.js";
import { showHistory } from "./history.js";
import { nodeTable } from "./nodes.js";
import { showOrder } from "./order.js";
import { showProblems } from "./problems.js";
import { showRingCard } from "./ring_card.js";
import { showRouters } from "./routers.js";
import { eventList } from "./timeline.js";

/** @typedef {import("./types.js").Cluster} Cluster */

const RECENT_EVENTS = 6;

const rates = new Chart("rate-chart", { height: 124, top: 10 }, short, [
  { label: "requests", colour: "#4f7df3", column: (series) => series.requests },
  { label: "log syncs", colour: "#19b8a0", column: (series) => series.syncs },
]);
const latencies = new Chart("latency-chart", { height: 124, top: 2000 }, latency, [
  { label: "mean", colour: "#a571f2", column: (series) => series.commit_us },
  { label: "p99", colour: "#f2a93b", column: (series) => series.commit_p99_us },
]);

/**
 * @param {string} title
 * @param {string} value
 */
function tile(title, value) {
  return el("div.card.tile", [el("span.faint", title), el("strong", value)]);
}

/**
 * @param {string} title
 * @param {number} good
 * @param {number} all
 * @param {string} tone For the case that not all are good.
 */
function shareTile(title, good, all, tone) {
  const share = el("span", [el("strong", count(good)), el("span.faint", ` of ${count(all)}`)]);
  return el(`div.card.tile.${good < all ? tone : ""}`, [el("span.faint", title), share]);
}

/**
 * @param {import("./types.js").Series} series
 * @param {Cluster} cluster
 */
function showTiles(series, { nodes, shards }) {
  const last = series.at_ms.length - 1;
  const data = shards.filter(({ shard, starts }) => shard !== 0 && !starts);
  const answering = nodes.filter((node) => node.answers).length;
  const served = data.filter((shard) => shard.leader !== null).length;
  show("tiles", [
    tile("Requests per second", count(series.requests[last])),
    tile("Mean commit", latency(series.commit_us[last])),
    shareTile("Nodes answering", answering, nodes.length, "degraded"),
    shareTile("Data shards serving", served, data.length, "unavailable"),
  ]);
}

/**
 * @param {import("./types.js").Report} report
 * @param {Cluster} cluster
 */
export function showOverview({ series, events }, cluster) {
  const spanS = Number(input("span").value);
  showProblems(cluster);
  showTiles(series, cluster);
  showOrder(cluster);
  showHistory(cluster);
  showRingCard(cluster, "overview-ring");
  rates.show(series, spanS);
  latencies.show(series, spanS);
  show("node-rows", nodeTable(cluster));
  showRouters(cluster);
  show("to-timeline", el("a", `all ${plural(events.length, "event")}`, { href: linkTo("timeline") }));
  show("recent", eventList(events.slice(-RECENT_EVENTS), series));
}
