// The bytes and the load of vnodes and shards. main.js fetches them when a report says that there are newer ones.

import { el } from "./dom.js";
import { UNKNOWN, bytes, rate } from "./format.js";
import { remark } from "./parts.js";

/** @typedef {import("./types.js").Usage} Usage */
/** @typedef {import("./types.js").Figure} Figure */
/** @typedef {"size" | "load"} Measure */

/** @type {Usage | null} */
let usage = null;
/** @type {Map<number, import("./types.js").ShardFigure>} */
let byShard = new Map();

/** @param {Usage | null} next */
export function takeUsage(next) {
  usage = next;
  byShard = new Map((next === null ? [] : next.shards).map((figure) => [figure.shard, figure]));
}

export function currentUsage() {
  return usage;
}

/**
 * Returns the bytes, or the load per minute, of each vnode. null: no leader has told any.
 * @param {Measure} measure
 */
export function amounts(measure) {
  if (usage === null || usage.vnodes === null) return null;
  return measure === "size" ? usage.vnodes.bytes : usage.vnodes.load_per_minute;
}

/**
 * @param {Measure} measure
 * @param {number | null} amount
 */
export function amountText(measure, amount) {
  return measure === "size" ? bytes(amount) : `${rate(amount)}${amount === null ? "" : "/s"}`;
}

/** @param {number} shard */
export function shardFigure(shard) {
  return byShard.get(shard) || null;
}

/**
 * @param {number} vnode
 * @returns {Figure | null}
 */
export function vnodeFigure(vnode) {
  if (usage === null || usage.vnodes === null) return null;
  return /** @type {Figure} */ (Object.fromEntries(Object.entries(usage.vnodes).map(([name, column]) => [name, column[vnode]])));
}

/**
 * Returns the hash tag or key that fills one of the largest vnodes, or null.
 * @param {number} vnode
 */
export function vnodeName(vnode) {
  const name = usage && usage.names && usage.names[vnode];
  return name ? el("code.key", name) : null;
}

export const LOAD_HEADS = ["#Load/s", "#Reads/s", "#Writes/s", "#Read/s", "#Written/s"];

/**
 * Returns a text for each of LOAD_HEADS.
 * @param {Figure | null} figure
 */
export function loadCells(figure) {
  if (figure === null || figure.load_per_minute === null) return LOAD_HEADS.map(() => UNKNOWN);
  const rates = [figure.load_per_minute, figure.reads_per_minute, figure.writes_per_minute].map(rate);
  return [...rates, ...[figure.read_bytes_per_minute, figure.written_bytes_per_minute].map((size) => bytes(Number(size) / 60))];
}

/** Says why figures are unknown, if any are. */
export function missingRemark() {
  if (usage === null) return remark("The console has not got sizes and loads yet.");
  if (usage.missing === "") return null;
  return remark(`${usage.vnodes === null ? "Sizes and loads" : "Some sizes or loads"} are not known: ${usage.missing}.`);
}
