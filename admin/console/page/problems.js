// The present problems with their advice, the warnings and the notes.

import { el, show } from "./dom.js";
import { clock, count, duration } from "./format.js";
import { groupBy, remark, sentence } from "./parts.js";

/** @typedef {import("./types.js").Problem} Problem */

const TEXTS_SHOWN_MAX = 3;

/**
 * @param {Problem[]} problems They have the same code, and so the same advice.
 * @param {number} nowMs
 */
function card(problems, nowMs) {
  const { code, advice, manual } = problems[0];
  const health = problems.some((problem) => problem.health === "unavailable") ? "unavailable" : "degraded";
  const sinceMs = Math.min(...problems.map((problem) => problem.since_ms));
  const texts = problems.map((problem) => el("p", [
    ...sentence(`${problem.text}.`),
    problem.since_ms === sinceMs ? null : el("span.faint", ` Since ${clock(problem.since_ms)}.`),
  ]));
  const more = texts.slice(TEXTS_SHOWN_MAX);
  return el(`section.card.problem.live.${health}`, [
    el("div", [
      el("div.head", [el("h2.mono", code), el("span.faint", `since ${clock(sinceMs)} (${duration(nowMs - sinceMs)})`)]),
      ...texts.slice(0, TEXTS_SHOWN_MAX),
      more.length === 0 ? null : el("details", [el("summary", `${count(more.length)} more`), ...more]),
    ]),
    el("div.advice", [el("h3", "What to do"), el("p", sentence(advice)), el("p.faint.mono", manual)]),
  ]);
}

/** @param {import("./types.js").Cluster} cluster */
export function showProblems(
    {problems, problems_left_out : leftOut, warnings, notes, at_ms : nowMs})
{
    show("problems", [
        ...[...groupBy(problems, (problem) => problem.code).values()].map((group) =>
                                                                              card(group, nowMs)),
        leftOut === 0 ? null
                      : remark(`${count(leftOut)} further problems of these kinds are not listed.`),
        ...warnings.map((warning) => el("p.card.note.live.degraded", sentence(`${warning}.`))),
        ...notes.map((note) => el("p.card.note.live", sentence(`${note}.`))),
    ]);
}
