// What has happened in the last hour.

import { healthLegend, periods } from "./chart.js";
import { el, input, show } from "./dom.js";
import { clock, dayAndZone, duration } from "./format.js";
import { groupBy, remark, sentence } from "./parts.js";

/**
 * An event has a time between two looks if these were far apart (watch.c). It may then have happened later.
 * @param {number} ms
 * @param {number[]} looks
 */
function doubt(ms, looks) {
  const noticedMs = looks.find((lookMs) => lookMs >= ms) || ms;
  return noticedMs - ms > 1000 ? el("p.faint", `This happened between ${clock(ms)} and ${clock(noticedMs)}.`) : null;
}

/**
 * Lists the newest instant first. The events of one instant stay in the order of cause and effect.
 * @param {import("./types.js").TimelineEvent[]} events
 * @param {import("./types.js").Series} series
 */
export function eventList(events, series) {
  if (events.length === 0) return remark("Nothing has happened in the last hour.");
  const instants = [...groupBy(events, (event) => event.at_ms)].reverse();
  return el("ol.events", instants.map(([ms, group]) => el("li", [
    el("time.faint", clock(ms), { datetime: new Date(ms).toISOString(), title: new Date(ms).toISOString() }),
    el("div", [doubt(ms, series.at_ms), ...group.map(({ tone, kind, text, code }) => el(`p.event.${tone}.${kind}-event`, [
      ...sentence(text),
      code === undefined ? null : el("span.code.faint.mono", code),
    ]))]),
  ])));
}

/** @param {import("./types.js").Report} report */
export function showTimeline({ series, events, at_ms: nowMs }) {
  const bars = periods(series).map(({ health, from_ms: fromMs, to_ms: toMs }) => el(`i.${health}`, [], {
    "--weight": String(toMs - fromMs + 1),
    title: `${health} from ${clock(fromMs)}, for ${duration(toMs - fromMs)}`,
  }));
  show("health-strip", [
    el("div.strip", bars, { "aria-hidden": "true" }),
    el("div.head.faint", [el("span", clock(series.at_ms[0])), el("span", dayAndZone(nowMs)), el("span", clock(nowMs))]),
    el("div.shades.faint", healthLegend(periods(series))),
  ]);
  show("events", eventList(events.filter((event) => input("routine").checked || event.tone !== "routine"), series));
}
