// One card for each cause of the present problems, with its advice. Then the warnings, the notes, and settings that differ.

import { el, show } from "./dom.js";
import { clock, count, duration } from "./format.js";
import { remark, sentence, withCommands } from "./parts.js";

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
      isNew ? el("p.advice", [el("strong", "What to do: "), ...sentence(`${advice}.`)]) : null,
    ]);
  });
}

/**
 * Shows the first few, and hides the rest behind a link.
 * @param {HTMLElement[]} items
 */
function folded(items) {
  const more = items.slice(TEXTS_SHOWN_MAX);
  const rest = more.length === 0 ? null : el("details", [el("summary", `${count(more.length)} more`), ...more]);
  return [...items.slice(0, TEXTS_SHOWN_MAX), rest];
}

/**
 * The effects have no advice, since they end with their cause.
 * @param {import("./types.js").Cause} cause
 * @param {import("./types.js").Cluster} cluster
 */
function card(cause, { problems, at_ms: nowMs }) {
  const [own, effects] = [cause.problems, cause.effects].map((indexes) => indexes.map((i) => problems[i]));
  const sinceMs = Math.min(...[...own, ...effects].map((problem) => problem.since_ms));
  return el(`section.card.problem.live.${cause.health}`, [
    el("div.head", [
      el("h2", cause.title),
      el("span.faint", `since ${clock(sinceMs)} (${duration(nowMs - sinceMs)})`),
      ...own.slice(0, 1).map(({ manual }) => el("span.faint.mono.manual", manual)),
    ]),
    ...folded(rows(own, sinceMs)),
    effects.length === 0 ? null : el("div.effects", [
      el("h3", "As a result"),
      ...folded(effects.map(({ text }) => el("p", sentence(`${text}.`)))),
    ]),
  ]);
}

/** @param {{text: string}[]} pacing */
function pacingCard(pacing) {
  return el("section.card.problem.note.live.paced", [
    el("div.head", el("h2", "The cluster is at a limit, and slows its clients down")),
    ...folded(pacing.map(({ text }) => el("p", sentence(`${text}.`)))),
  ]);
}

/** @param {string[]} texts */
function settingsCard(texts) {
  const lines = texts.map((text) => el("p", withCommands(text)));
  return el("section.card.note.live.settings", [el("h2", "Settings that differ"), ...lines]);
}

/** @param {import("./types.js").Cluster} cluster */
export function showProblems(cluster) {
  const { causes, problems_left_out: leftOut, warnings, notes, pacing, settings } = cluster;
  show("problems", [
    ...causes.map((cause) => card(cause, cluster)),
    leftOut === 0 ? null : remark(`${count(leftOut)} further problems of these kinds are not listed.`),
    pacing.length === 0 ? null : pacingCard(pacing),
    ...warnings.map((warning) => el("p.card.note.live.degraded", sentence(`${warning}.`))),
    notes.length === 0 ? null : el("section.card.note.live", folded(notes.map((note) => el("p", sentence(`${note}.`))))),
    settings.length === 0 ? null : settingsCard(settings),
  ]);
}
