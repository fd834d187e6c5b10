// The grow, shrink or replace that is under way.

import { el, show } from "./dom.js";
import { bytes, dayAndClock, duration } from "./format.js";
import { pill, remark, sentence } from "./parts.js";

/** @param {import("./types.js").Order} order */
function orderCard(order) {
  const { bytes_left: bytesLeft, left_ms: leftMs } = order;
  return el("section.card", [
    el("div.head", [
      el("h2", `Order: ${order.title}`),
      pill(order.blocked ? "degraded" : "change", order.blocked ? `${order.state}, blocked` : order.state),
    ]),
    el("p", sentence(`step ${order.step}: ${order.text}`)),
    bytesLeft === null ? null : el("p", `${bytes(bytesLeft)} left${leftMs === null ? "" : `, about ${duration(leftMs)}`}.`),
    remark(`Given ${dayAndClock(order.began_ms)}. ${order.hint}.`),
  ]);
}

/** @param {import("./types.js").Cluster} cluster */
export function showOrder({ order }) {
  show("order", [order && orderCard(order)]);
}
