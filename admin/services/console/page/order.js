// The grow, shrink or replace that is under way.

import { el, show } from "./dom.js";
import { bytes, dayAndClock, duration } from "./format.js";
import { meter, pill, remark, sentence } from "./parts.js";

const END_SHOWN_MS = 60000;

/**
 * @param {number} percent
 * @param {boolean} isBlocked
 */
function progressBar(percent, isBlocked) {
  const role = { role: "progressbar", "aria-label": "Progress of the order", "aria-valuenow": String(percent) };
  return el("div.progress", [meter(percent / 100, isBlocked ? "var(--degraded)" : "var(--accent)"), el("strong", `${percent} %`)], role);
}

/** @param {import("./types.js").Order} order */
function orderCard(order) {
  const { bytes_left: bytesLeft, left_ms: leftMs } = order;
  const time = leftMs === null ? "" : `, for about ${duration(leftMs)}`;
  const left = bytesLeft === null ? "" : ` In all, ${bytes(bytesLeft)} is left to move${time}.`;
  return el("section.card", [
    el("div.head", [
      el("h2", `Order: ${order.title}`),
      pill(order.blocked ? "degraded" : "change", order.blocked ? `${order.state}, blocked` : order.state),
    ]),
    order.percent === null ? null : progressBar(order.percent, order.blocked),
    el("p", sentence(`${order.text}.${left}`)),
    remark(`Given ${dayAndClock(order.began_ms)}. ${order.hint}.`),
  ]);
}

/**
 * The end of an order stays in its place for a while, since a card that vanishes does not say how the order has ended.
 * @param {import("./types.js").Cluster} cluster
 * @param {import("./types.js").TimelineEvent[]} events
 */
export function showOrder({ order, at_ms: nowMs }, events) {
  const last = events.filter(({ kind, at_ms: ms }) => kind === "order" && ms > nowMs - END_SHOWN_MS).pop();
  const end = last === undefined ? [] : el("p.card.note", sentence(`${last.text}.`));
  show("order", order !== null && order.is_under_way ? orderCard(order) : end);
}
