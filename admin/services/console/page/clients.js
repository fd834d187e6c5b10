// The rate, the latency and the errors that clients get, through routers and through libtorc.

import { Chart, hasValues } from "./chart.js";
import { byId, show } from "./dom.js";
import { UNKNOWN, count, duration, latency, plural, short } from "./format.js";
import { sum, tile } from "./parts.js";

/** @typedef {import("./types.js").Cluster} Cluster */
/** @typedef {import("./types.js").Series} Series */

const rates = new Chart("rate-chart", { height: 150, top: 10 }, short, [
  { label: "through routers", colour: "#4f7df3", column: (series) => series.commands },
  { label: "libtorc", colour: "#19b8a0", column: (series) => series.calls, optional: true },
]);
const latencies = new Chart("latency-chart", { height: 150, top: 2000 }, latency, [
  { label: "p99", colour: "#4f7df3", column: (series) => series.command_p99_us },
  { label: "mean", colour: "#a571f2", column: (series) => series.command_us },
  { label: "libtorc p99", colour: "#19b8a0", column: (series) => series.call_p99_us, optional: true },
]);
const errors = new Chart("error-chart", { height: 90, top: 2 }, short, [
  { label: "failed", colour: "#e5484d", column: (series) => series.failures },
  { label: "other errors", colour: "#8b94a7", column: (series) => series.other_errors, optional: true },
]);

/**
 * Returns the number of errors for which the cluster is to blame.
 * @param {import("./types.js").ClientFigures} figures
 */
export function failures({ timeout, unknown, disk_full: diskFull }) {
  return timeout + unknown + diskFull;
}

/**
 * Returns the last value of each column that has one.
 * @param {import("./types.js").Column[]} columns
 */
function lastValues(columns) {
  return /** @type {number[]} */ (columns.map((column) => column[column.length - 1]).filter((value) => value !== null));
}

/**
 * @param {Series} series
 * @param {Cluster} cluster
 */
export function clientTiles(series, { clients }) {
  const perS = lastValues([series.commands, series.calls]);
  const p99s = lastValues([series.command_p99_us, series.call_p99_us]);
  const recent = [clients.routers, clients.libtorc].flatMap((figures) => figures || []);
  const failed = sum(recent, failures);
  const span = `in ${duration(Math.max(...recent.map((figures) => figures.span_ms)))}`;
  return [
    tile("Commands per second", perS.length === 0 ? UNKNOWN : count(sum(perS, Number))),
    tile("Client latency, p99", p99s.length === 0 ? UNKNOWN : latency(Math.max(...p99s)), "in the last second"),
    recent.length === 0 ? tile("Failed commands", UNKNOWN) : tile("Failed commands", count(failed), span, failed > 0 ? "unavailable" : ""),
  ];
}

/**
 * Says what the latency leaves out.
 * @param {Cluster} cluster
 */
function caveat({ routers }) {
  const serving = routers.filter((router) => router.state === "serving");
  const held = sum(serving, (router) => router.throttled_clients || 0);
  if (held > 0) return `routers hold back ${plural(held, "client")}, whose unread commands wait longer`;
  return "from a command's arrival until its reply";
}

/**
 * @param {Series} series
 * @param {Cluster} cluster
 * @param {number} spanS
 */
export function showClientCharts(series, cluster, spanS) {
  rates.show(series, spanS);
  latencies.show(series, spanS);
  show("latency-caveat", caveat(cluster));
  byId("errors").hidden = ![series.failures, series.other_errors].some((column) => hasValues(series, column, spanS));
  if (!byId("errors").hidden) errors.show(series, spanS);
}
