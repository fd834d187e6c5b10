// How even the shards are, what automatic balancing does, and why each vnode has moved.

import { choice, choose, shownVnode } from "./choice.js";
import { byId, el, input, show } from "./dom.js";
import { UNKNOWN, bytes, count, dayAndClock, duration, plural } from "./format.js";
import { keyName, pill, remark, sentence, shardName, table } from "./parts.js";
import { showRingCard, showRingChoice } from "./ring_card.js";
import { LOAD_HEADS, amounts, currentUsage, loadCells, missingRemark, vnodeFigure, vnodeName } from "./usage.js";

/** @typedef {import("./types.js").Cluster} Cluster */
/** @typedef {import("./types.js").Decision} Decision */

const ROWS = 15;
const HOT_KEYS_MAX = 3;

let page = 0;
/** @type {import("./types.js").HotKey[]} */
let hotKeys = [];

/** @param {number} step */
export function turnVnodePage(step) {
  page += step;
}

/* ---- The state ---- */

/**
 * @param {string} title
 * @param {"size_ratio" | "load_ratio"} field
 */
function excessTile(title, field) {
  const usage = currentUsage();
  const [top] = (usage === null ? [] : usage.shards).filter((shard) => shard[field]).sort((a, b) => Number(b[field]) - Number(a[field]));
  return el("div.card.tile", [
    el("span.faint", top === undefined ? `${title} shard` : `${title}: shard ${top.shard}`),
    top === undefined
      ? el("strong", UNKNOWN)
      : el("span", [el("strong", Number(top[field]).toFixed(2)), el("span.faint", " × share")]),
  ]);
}

/** @param {import("./types.js").Balancer} balancer */
function balancerParts({ mode, by, tolerance_percent: tolerance, after_ms: afterMs, window, state, text, recommendation }) {
  if (mode === "off") return remark("`torc-admin balance recommend` shows here what it would do, and `torc-admin balance on` lets it act.");
  const hours = window === null ? "" : `, in the window ${window} UTC`;
  return [
    recommendation && state === "recommends" ? null : el("p", sentence(`${text}.`)),
    recommendation && el("p", [el("b", "Recommendation: "), `${recommendation.text}.`]),
    el("p.faint", `By ${by}, when a shard or node has been more than ${tolerance} % above its share for ${duration(afterMs)}${hours}.`),
  ];
}

/** @param {Cluster} cluster */
function showState({ balanced_by: by, balancer }) {
  show("balance-tiles", [
    el("div.card.tile", [el("span.faint", "Balanced by"), el("strong", by)]),
    excessTile("Fullest", "size_ratio"),
    excessTile("Busiest", "load_ratio"),
  ]);
  const mode = balancer === null ? "unknown" : balancer.mode;
  show("balancer-mode", pill(mode === "on" ? "healthy" : mode === "recommend" ? "change" : "routine", mode));
  show("balancer", balancer === null ? remark("No node that answers has the cluster map.") : balancerParts(balancer));
}

/* ---- Decisions ---- */

/** @param {Decision} decision */
function decisionParts({ number, time_ms: ms, text }) {
  return [el("span.when", [el("b", `Decision ${number}`), " ", el("span.faint", ms > 0 ? dayAndClock(ms) : "")]), ...sentence(`${text}.`)];
}

/** @param {Cluster} cluster */
function showDecisions({ decisions }) {
  if (decisions.length === 0) {
    show("decisions", remark("The cluster map has no decision yet."));
    return;
  }
  show("decisions", el("ol.decisions", [...decisions].reverse().map((decision) => el("li", decision.moves !== "vnodes"
    ? el("div", decisionParts(decision))
    : el("button", decisionParts(decision), {
      type: "button",
      "data-decision": String(decision.number),
      "aria-pressed": String(decision.number === choice.decision),
    })))));
}

/* ---- Vnodes ---- */

/**
 * @param {Cluster} cluster
 * @param {number} vnode
 */
function reason({ ring, decisions }, vnode) {
  const decision = decisions.find(({ number }) => number === ring.decided_by[vnode]);
  if (decision !== undefined) return decisionParts(decision);
  return ring.decided_by[vnode] === null
    ? "The cluster map keeps no decision about its last move: that is older than the oldest decision, or came without one."
    : "No decision has moved this vnode.";
}

/**
 * @param {Cluster} cluster
 * @param {number} vnode
 */
function vnodeFacts(cluster, vnode) {
  const { owners, targets, came_from: origins } = cluster.ring;
  const figure = vnodeFigure(vnode);
  const [load, reads, writes, read, written] = loadCells(figure);
  const goal = targets[vnode] === owners[vnode] ? [] : [", and moves to ", shardName(targets[vnode], `shard ${targets[vnode]}`)];
  const origin = origins[vnode] ? [", came from ", shardName(origins[vnode], `shard ${origins[vnode]}`)] : [];
  /** @type {[string, import("./dom.js").Child | import("./dom.js").Child[]][]} */
  const facts = [
    [`Vnode ${vnode}`, ["is in ", shardName(owners[vnode], `shard ${owners[vnode]}`), ...origin, ...goal]],
    ["Size", figure === null || figure.bytes === null ? "not known" : `${bytes(figure.bytes)} in ${plural(Number(figure.keys), "key")}`],
    ["Load", load === UNKNOWN ? "not known" : `${load}/s, from ${reads} reads/s (${read}/s) and ${writes} writes/s (${written}/s)`],
    ["Why", reason(cluster, vnode)],
  ];
  const name = vnodeName(vnode);
  if (name !== null) facts.push(["Largest", name]);
  const hot = hotKeys.filter((key) => key.vnode === vnode).slice(0, HOT_KEYS_MAX);
  if (hot.length > 0) facts.push(["Hot keys", hot.flatMap((key) => [keyName(key), " "])]);
  return el("dl", facts.flatMap(([name, value]) => [el("dt", name), el("dd", value)]));
}

/**
 * Shows the parts that depend on the chosen vnode. This is cheap enough for each move of the pointer.
 * @param {Cluster} cluster
 */
export function showBalanceChoice(cluster) {
  const vnode = shownVnode(cluster.ring);
  const field = input("vnode-number");
  if (document.activeElement !== field) field.value = choice.vnode === null ? "" : String(choice.vnode);
  const help = choice.vnode === null
    ? "Point at a vnode on the ring, choose one with the arrow keys there, or type its number."
    : `The vnodes have the numbers 0 to ${cluster.ring.owners.length - 1}.`;
  show("vnode", vnode === null ? remark(help) : vnodeFacts(cluster, vnode));
  showRingChoice(cluster);
}

/** @param {Cluster} cluster */
function showVnodes({ ring, decisions }) {
  const decision = decisions.find(({ number }) => number === choice.decision);
  const found = [...ring.owners.keys()].filter((v) => decision === undefined || ring.decided_by[v] === decision.number);
  const column = amounts(input("vnode-order").value === "load" ? "load" : "size");
  if (column !== null) found.sort((a, b) => (column[b] || 0) - (column[a] || 0));
  page = Math.max(Math.min(page, Math.ceil(found.length / ROWS) - 1), 0);
  const rows = found.slice(page * ROWS, (page + 1) * ROWS).map((v) => {
    const figure = vnodeFigure(v);
    return [
      el("span.named", [el("button", String(v), { type: "button", "data-vnode": String(v), "aria-label": `vnode ${v}` }), vnodeName(v)]),
      [shardName(ring.owners[v]), ...(ring.targets[v] === ring.owners[v] ? [] : [" to ", shardName(ring.targets[v])])],
      ring.decided_by[v] ? String(ring.decided_by[v]) : UNKNOWN,
      count(figure && figure.keys),
      bytes(figure && figure.bytes),
      ...loadCells(figure),
    ];
  });
  const later = decision === undefined ? 0 : decision.count - found.length;
  show("vnodes-title", decision === undefined ? "All vnodes" : `The vnodes of decision ${decision.number}`);
  show("vnode-rows", [
    rows.length === 0 ? null : table(["Vnode", "Shard", "#Decision", "#Keys", "#Data", ...LOAD_HEADS], rows),
    later > 0 ? remark(`Later orders have given ${plural(later, "vnode")} of this decision another place.`) : null,
    missingRemark(),
  ]);
  byId("vnode-pager").hidden = found.length <= ROWS;
  show("vnode-range", `${count(page * ROWS + 1)} to ${count(page * ROWS + rows.length)} of ${count(found.length)}`);
}

/**
 * @param {import("./types.js").Report} report
 * @param {Cluster} cluster
 */
export function showBalance({ activity }, cluster) {
  hotKeys = activity === null ? [] : activity.hot.keys;
  if (!cluster.decisions.some(({ number }) => number === choice.decision)) choice.decision = null;
  showState(cluster);
  showRingCard(cluster, "balance-ring");
  showDecisions(cluster);
  showVnodes(cluster);
  showBalanceChoice(cluster);
}

byId("balance").addEventListener("click", ({ target }) => {
  const button = target instanceof Element ? target.closest("button") : null;
  const { decision, vnode } = button === null ? { decision: undefined, vnode: undefined } : button.dataset;
  if (decision !== undefined) {
    page = 0;
    choose({ decision: Number(decision) === choice.decision ? null : Number(decision) });
  } else if (vnode !== undefined) {
    choose({ vnode: Number(vnode) });
    byId("vnode").scrollIntoView({ block: "nearest" });
  }
});
byId("vnode-number").addEventListener("input", () => {
  const { value } = input("vnode-number");
  choose({ vnode: value === "" ? null : Number(value), pointed: null });
});
