// The present problems with their advice, the warnings, the notes, and settings that differ.

import { el, show } from "./dom.js";
import { clock, count, duration } from "./format.js";
import { groupBy, remark, sentence, withCommands } from "./parts.js";

/** @typedef {import("./types.js").Problem} Problem */

const TEXTS_SHOWN_MAX = 3;

/**
 * Each piece of advice stands once, beside the first problem that has it.
 * @param {Problem[]} problems They have the same code.
 * @param {number} sinceMs When the first of them began.
 */
function rows(problems, sinceMs) {
  return problems.map(({ text, advice, since_ms: ownMs }, i) => {
    const isNew = advice !== "" && problems.findIndex((other) => other.advice === advice) === i;
    return el("div.finding", [
      el("p", [...sentence(`${text}.`), ownMs === sinceMs ? null : el("span.faint", ` Since ${clock(ownMs)}.`)]),
      isNew ? el("p.advice", [el("strong", "What to do: "), ...sentence(advice.replace(/\.?$/, "."))]) : null,
    ]);
  });
}

/**
 * @param {Problem[]} problems They have the same code.
 * @param {number} nowMs
 */
function card(problems, nowMs) {
  const { code, manual } = problems[0];
  const health = problems.some(isOutage) ? "unavailable" : "degraded";
  const sinceMs = Math.min(...problems.map((problem) => problem.since_ms));
  const texts = rows(problems, sinceMs);
  const more = texts.slice(TEXTS_SHOWN_MAX);
  return el(`section.card.problem.live.${health}`, [
    el("div.head", [
      el("h2.mono", code),
      el("span.faint", `since ${clock(sinceMs)} (${duration(nowMs - sinceMs)})`),
      el("span.faint.mono.manual", manual),
    ]),
    ...texts.slice(0, TEXTS_SHOWN_MAX),
    more.length === 0 ? null : el("details", [el("summary", `${count(more.length)} more`), ...more]),
  ]);
}

/** @param {Problem} problem */
function isOutage({ health }) {
  return health === "unavailable";
}

/** @param {string[]} texts */
function settingsCard(texts) {
  const lines = texts.map((text) => el("p", withCommands(text)));
  return el("section.card.note.live.settings", [el("h2", "Settings that differ"), ...lines]);
}

/** @param {import("./types.js").Cluster} cluster */
export function showProblems({ problems, problems_left_out: leftOut, warnings, notes, settings, at_ms: nowMs }) {
  const worstFirst = [...problems.filter(isOutage), ...problems.filter((problem) => !isOutage(problem))];
  show("problems", [
    ...[...groupBy(worstFirst, (problem) => problem.code).values()].map((group) => card(group, nowMs)),
    leftOut === 0 ? null : remark(`${count(leftOut)} further problems of these kinds are not listed.`),
    ...warnings.map((warning) => el("p.card.note.live.degraded", sentence(`${warning}.`))),
    ...notes.map((note) => el("p.card.note.live", sentence(`${note}.`))),
    settings.length === 0 ? null : settingsCard(settings),
  ]);
}
