// How far back and how recently the cluster can be restored, and how far a standby is behind.

import { el, show } from "./dom.js";
import { count, dayAndClock, duration, plural } from "./format.js";

/** @typedef {import("./types.js").Cluster} Cluster */

/**
 * @param {string} title
 * @param {string} aside
 * @param {import("./types.js").Progress} progress
 * @param {string | null} text What to say if there is a complete point.
 */
function card(title, aside, { vnodes_missing: missing }, text) {
  return el("section.card", [
    el("div.head", [el("h2", title), el("span.faint", aside)]),
    el("p", [
      text || (missing === null ? "No report has arrived." : "There is no complete point yet."),
      missing ? ` Images are missing for ${plural(missing, "vnode")}.` : null,
    ]),
  ]);
}

/** @param {NonNullable<Cluster["history"]>} history */
function historyCard(history) {
  const { oldest_ms: oldestMs, lag_ms: lagMs } = history;
  const percent = count((100 * history.journal_bytes) / history.journal_size_max);
  const text = oldestMs === null || lagMs === null ? null
    : `Restorable from ${dayAndClock(oldestMs)} until ${duration(lagMs)} ago. The fullest journal is at ${percent} %.`;
  return card("History", history.archive, history, text);
}

/** @param {NonNullable<Cluster["standby"]>} standby */
function standbyCard(standby) {
  const { point, point_ms: pointMs, lag_ms: lagMs } = standby;
  const text = pointMs === null || lagMs === null ? null
    : `At point ${point} of ${dayAndClock(pointMs)}, ${duration(lagMs)} behind.`;
  return card("Standby", standby.paused ? "paused, clients may read" : "following", standby, text);
}

/** @param {Cluster} cluster */
export function showHistory({ history, standby }) {
  show("history", [history && historyCard(history), standby && standbyCard(standby)]);
}
