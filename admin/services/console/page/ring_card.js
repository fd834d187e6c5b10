// The card around the ring: the text in its centre, its legend, and its keys. Two pages share the one card.

import { currentPage, linkTo } from "./address.js";
import { choice, choose, shownVnode } from "./choice.js";
import { byId, el, input, show } from "./dom.js";
import { bytes, count, plural, short } from "./format.js";
import { Lineup } from "./lineup.js";
import { groupBy, isAtRisk, isDown, remark, shardName, sum } from "./parts.js";
import { partAt, showPointer, showRing } from "./ring.js";
import { amountText, amounts, missingRemark, vnodeFigure } from "./usage.js";

/** @typedef {import("./types.js").Cluster} Cluster */
/** @typedef {import("./usage.js").Measure} Measure */

const LEGEND_SHARDS_MAX = 12;
const NAMED_SHARDS_MAX = 8;
const UNITS = { size: 1, load: 60 }; // A byte, and a load of one per second.
/** @type {Record<string, number | undefined>} */
const VNODE_STEPS = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 };
/** @type {Record<string, number | undefined>} */
const SHARD_STEPS = { PageDown: 1, PageUp: -1 };

/** @type {Lineup | null} */
let lineup = null;

/** @returns {Measure | null} */
function measure() {
  const { value } = input("ring-colour");
  return value === "size" || value === "load" ? value : null;
}

/**
 * @param {import("./types.js").Ring} ring
 * @param {number} vnode
 */
function vnodeCentre(ring, vnode) {
  const figure = vnodeFigure(vnode);
  const goal = ring.targets[vnode] === ring.owners[vnode] ? "" : `, moves to ${ring.targets[vnode]}`;
  return [
    el("b", `vnode ${vnode}`),
    el("span.faint", `shard ${ring.owners[vnode]}${goal}`),
    figure && el("span.faint", `${bytes(figure.bytes)}, load ${amountText("load", figure.load_per_minute)}`),
    ring.decided_by[vnode] ? el("span.faint", `decision ${ring.decided_by[vnode]}`) : null,
  ];
}

/** @param {Cluster} cluster */
function clusterCentre({ ring, shards }) {
  const data = shards.filter(({ shard, starts }) => shard !== 0 && !starts);
  const [down, atRisk] = [isDown, isAtRisk].map((test) => data.filter(test).length);
  if (down + atRisk > 0) {
    const tone = down > 0 ? "unavailable" : "degraded";
    const lines = [`of ${plural(data.length, "shard")}`, ...(down > 0 ? ["without a leader"] : ["stop if another", "replica fails"])];
    return [el(`strong.toned.${tone}`, count(down || atRisk)), ...lines.map((line) => el(`span.faint.toned.${tone}`, line))];
  }
  const keys = data.some((shard) => shard.keys === null) ? null : sum(data, (shard) => shard.keys || 0);
  const size = data.some((shard) => shard.bytes === null) ? null : sum(data, (shard) => shard.bytes || 0);
  const [figure, caption] = keys === null ? [count(data.length), "shards"] : [short(keys), size ? `keys, about ${bytes(size)}` : "keys"];
  const moves = `${plural(ring.left, "vnode")} to move${ring.paused ? ", paused" : ""}`;
  return [el("strong", figure), el("span.faint", caption), ring.left === 0 ? null : el("b", moves)];
}

/**
 * Gives each shard's part of the ring.
 * @param {Cluster} cluster
 * @param {Lineup} shown
 */
function shardLegend({ ring, shards }, shown) {
  const data = shards.filter(({ shard }) => shard !== 0);
  if (data.length > LEGEND_SHARDS_MAX) return remark(`${plural(data.length, "shard")}, each a square. A circled red one has no leader.`);
  const owned = groupBy(shown.vnodes, (vnode) => ring.owners[vnode]);
  return data.map(({ shard }) => {
    const vnodes = owned.get(shard);
    const part = vnodes === undefined ? 0 : shown.span(vnodes[vnodes.length - 1])[1] - shown.span(vnodes[0])[0];
    return el("span.named", [shardName(shard, `shard ${shard}`), el("span.faint", `${Math.round(100 * part)}%`)]);
  });
}

/**
 * Says in words what the marks mean, and also tells of shard 0, which has no place on the ring.
 * @param {Cluster} cluster
 */
function riskLegend({ shards }) {
  /** @type {(test: typeof isDown, tone: string, news: string) => HTMLElement | null} */
  const line = (test, tone, news) => {
    const numbers = shards.filter(test).map(({ shard }) => (shard === 0 ? "0 (the cluster map)" : String(shard)));
    const more = numbers.length > NAMED_SHARDS_MAX ? ` and ${count(numbers.length - NAMED_SHARDS_MAX)} more` : "";
    const names = `shard${numbers.length === 1 ? "" : "s"} ${numbers.slice(0, NAMED_SHARDS_MAX).join(", ")}${more}`;
    return numbers.length === 0 ? null : el(`p.toned.${tone}`, `${news}: ${names}`);
  };
  return [line(isDown, "unavailable", "No leader"), line(isAtRisk, "degraded", "Could not lose another replica")];
}

/** @param {Lineup} shown */
function heatLegend({ amounts: column, heatLimits }) {
  const by = measure();
  if (by === null) return [];
  if (column === null) return missingRemark();
  /** @type {(colour: string, text: string) => HTMLElement} */
  const entry = (colour, text) => el("span.named", [el("i.swatch", [], { "--colour": `var(--${colour})` }), text]);
  return [
    el("span.faint", `A vnode is as wide as its ${by}, and has up to`),
    el("div.steps", [
      ...heatLimits.map((limit, step) => entry(`heat-${step}`, amountText(by, limit).replace(".0", ""))),
      column.includes(null) ? entry("line", "not known") : null,
    ]),
  ];
}

/**
 * Shows the parts that depend on the chosen vnode. This is cheap enough for each move of the pointer.
 * @param {Cluster} cluster
 */
export function showRingChoice(cluster) {
  const vnode = shownVnode(cluster.ring);
  show("ring-centre", vnode === null ? clusterCentre(cluster) : vnodeCentre(cluster.ring, vnode));
  byId("ring-centre").setAttribute("aria-live", document.activeElement === byId("ring") ? "polite" : "off");
  showPointer(vnode);
}

/**
 * @param {Cluster} cluster
 * @param {string} place The element that is to hold the card.
 */
export function showRingCard(cluster, place) {
  const by = measure();
  const column = by && amounts(by);
  if (byId("ring-card").parentElement !== byId(place)) {
    const hasFocus = document.activeElement === byId("ring");
    byId(place).append(byId("ring-card"));
    if (hasFocus) byId("ring").focus({ preventScroll: true });
  }
  if (lineup === null || lineup.ring !== cluster.ring || lineup.amounts !== column) {
    lineup = new Lineup(cluster.ring, column, UNITS[by || "size"]);
  }
  show("ring-hint", `${plural(cluster.ring.owners.length, "vnode")}, by`);
  show("ring-legend", shardLegend(cluster, lineup));
  show("ring-risks", riskLegend(cluster));
  show("heat-legend", heatLegend(lineup));
  showRing(cluster, lineup, currentPage() === "balance" ? choice.decision : null);
  showRingChoice(cluster);
}

/* ---- Input ---- */

/** @param {MouseEvent} event */
function vnodeUnder({ offsetX, offsetY }) {
  const part = partAt(offsetX, offsetY);
  return lineup === null || part === null ? null : lineup.vnodeAt(part);
}

/**
 * Returns the vnode that a key chooses, or undefined if the key means nothing here.
 * @param {Lineup} shown
 * @param {string} key
 */
function vnodeAfterKey(shown, key) {
  const now = shownVnode(shown.ring);
  const [places, shards] = [VNODE_STEPS[key], SHARD_STEPS[key]];
  if (key === "Escape") return null;
  if (key === "Home" || (now === null && (places || shards))) return shown.vnodes[0];
  if (now === null) return undefined;
  return places ? shown.neighbour(now, places) : shards && shown.nextShard(now, shards);
}

function openBalance() {
  if (choice.vnode !== null) location.hash = linkTo("balance");
}

byId("ring").addEventListener("pointermove", (event) => choose({ pointed: vnodeUnder(event) }));
byId("ring").addEventListener("pointerleave", () => choose({ pointed: null }));
byId("ring").addEventListener("click", (event) => {
  choose({ vnode: vnodeUnder(event), pointed: null });
  openBalance();
});
byId("ring").addEventListener("keydown", (event) => {
  if (lineup === null || event.altKey || event.ctrlKey || event.metaKey) return;
  if (event.key === "Enter") openBalance();
  const vnode = vnodeAfterKey(lineup, event.key);
  if (vnode === undefined) return;
  event.preventDefault();
  choose({ vnode, pointed: null });
});
