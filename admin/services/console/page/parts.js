// Small parts that several pages use.

import { el } from "./dom.js";

/** @typedef {import("./dom.js").Child} Child */

// Red means trouble. So red is left out, and pink too, which looks like it.
const COLOURS = ["#8b94a7", "#4f7df3", "#19b8a0", "#f2a93b", "#a571f2", "#dcd24a", "#86c440", "#3cc0ee", "#c9905e"];

const DISTINCT_COLOURS = 32;

/**
 * Steps of the golden ratio keep the colours of neighbouring numbers apart. Hundreds of such colours would blur
 * into grey on the ring, so those of higher numbers drift slowly between green and violet.
 * @param {number} shard
 */
export function shardColour(shard) {
  const hue = shard <= DISTINCT_COLOURS ? 45 + ((shard * 0.618034) % 1) * 230 : 215 + 62 * Math.sin(shard / 53);
  return COLOURS[shard] || `hsl(${Math.round(hue)}, 66%, ${56 + (shard % 3) * 6}%)`;
}

/**
 * @param {number} shard
 * @param {string} [text]
 */
export function shardName(shard, text = String(shard)) {
  return el("span.named", [el("i.swatch", [], { "--colour": shardColour(shard) }), text]);
}

/** @param {import("./types.js").Shard} shard */
export function isDown({ leader, starts }) {
  return leader === null && !starts;
}

/**
 * Whether the shard serves, but could not lose another replica.
 * @param {import("./types.js").Shard} shard
 */
export function isAtRisk(shard) {
  return shard.redundancy === "none" && !isDown(shard);
}

/**
 * Returns the characters of a run of escaped bytes. It keeps the escapes of those that are invisible, or no UTF-8.
 * @param {string} escapes
 */
function characters(escapes) {
  const bytes = Uint8Array.from(escapes.split("\\x").slice(1), (hex) => parseInt(hex, 16));
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  return /[\p{C}\p{Z}\ufffd]/u.test(text) ? escapes : text;
}

/** @param {{key: string, cut: boolean}} named Clients choose these names, so they must stay text. */
export function keyName({ key, cut }) {
  return el("code.key", key.replace(/(\\x[89a-f][0-9a-f])+/g, characters) + (cut ? "…" : ""));
}

/**
 * @param {string} tone A health, or "change".
 * @param {string} text
 */
export function pill(tone, text) {
  return el(`span.pill.${tone}`, text);
}

/**
 * @param {string} title
 * @param {string} value
 * @param {string} [aside]
 * @param {string} [tone]
 */
export function tile(title, value, aside = "", tone = "") {
  return el(`div.card.tile.${tone}`, [el("span.faint", title), el("span", [el("strong", value), el("span.faint", ` ${aside}`)])]);
}

/**
 * @param {number} part From 0 to 1.
 * @param {string} [colour]
 */
export function meter(part, colour = "var(--accent)") {
  const width = `${(100 * Math.min(part || 0, 1)).toFixed(1)}%`;
  return el("span.meter", el("i"), { "--part": width, "--colour": colour, "aria-hidden": "true" });
}

/**
 * @param {string[]} heads A head that begins with # is that of numbers, which stand to the right.
 * @param {(Child | Child[])[][]} rows
 */
export function table(heads, rows) {
  const side = heads.map((head) => (head.startsWith("#") ? "number" : ""));
  return el("table", [
    el("thead", el("tr", heads.map((head, i) => el(`th.${side[i]}`, head.replace("#", ""), { scope: "col" })))),
    el("tbody", rows.map((row) => el("tr", row.map((cell, i) => el(`td.${side[i]}`, cell))))),
  ]);
}

/**
 * Shows the commands of a message, which stand in back quotes, as code.
 * @param {string} text
 */
export function withCommands(text) {
  return text.split("`").map((piece, i) => (i % 2 === 1 ? el("code", piece) : piece));
}

/** @param {string} text */
export function sentence(text) {
  return withCommands(text.charAt(0).toUpperCase() + text.slice(1));
}

/** @param {string} text */
export function remark(text) {
  return el("p.remark", sentence(text));
}

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => number} measure
 */
export function sum(items, measure) {
  return items.reduce((total, item) => total + measure(item), 0);
}

/**
 * @template T, K
 * @param {T[]} items
 * @param {(item: T) => K} keyOf
 */
export function groupBy(items, keyOf) {
  /** @type {Map<K, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group === undefined) groups.set(keyOf(item), [item]);
    else group.push(item);
  }
  return groups;
}
