// The nodes by zone, with their replicas, leaders and free space.

import { el, show } from "./dom.js";
import { UNKNOWN, bytes, count, duration, plural } from "./format.js";
import { groupBy, meter, pill, remark, shardColour, table } from "./parts.js";

/** @typedef {import("./types.js").Cluster} Cluster */
/** @typedef {import("./types.js").ClusterNode} ClusterNode */
/** @typedef {{shard: import("./types.js").Shard, replica: import("./types.js").Replica}} Placed */

const CHIPS_IN_ROW_MAX = 7;
const NUMBERED_CHIPS_MAX = 60;

/** @param {Cluster} cluster */
function replicasByNode(cluster) {
  const placed = cluster.shards.flatMap((shard) => shard.replicas.map((replica) => ({ shard, replica })));
  return groupBy(placed, ({ replica }) => replica.node);
}

/**
 * The zones by name, each with its nodes. The nodes without a zone come last, under null.
 * @param {Cluster} cluster
 */
function nodesByZone({nodes})
{
    return [...groupBy(nodes, (node) => node.zone) ].sort(
        ([ a ], [ b ]) => (a === null || b === null ? Number(a === null) - Number(b === null)
                                                    : a.localeCompare(b, "en", {numeric : true})));
}

/** @param {Cluster} cluster */
function hasZones({nodes})
{
    return nodes.some((node) => node.zone !== null);
}

/** @param {Placed} placed */
function roleOf({ shard, replica }) {
  if (!replica.runs) return shard.starts ? "learner" : "missing";
  if (shard.leader === replica.node) return "leader";
  return replica.votes ? "follower" : "learner";
}

/**
 * @param {Placed} placed
 * @param {string} text
 */
export function replicaChip(placed, text) {
  const { shard, replica } = placed;
  const title = `shard ${shard.shard} on node ${replica.node}: ${roleOf(placed)}${replica.leaves ? ", to be replaced" : ""}`;
  return el(`span.chip.${roleOf(placed)}`, text, { title, role: "img", "aria-label": title, "--colour": shardColour(shard.shard) });
}

export function chipLegend() {
  const roles = ["leader", "follower", "learner", "missing"];
  return el("p.legend.faint.roles", roles.map((role) => el("span.named", [el(`span.chip.${role}`), role])));
}

/** @param {Placed[]} replicas */
function chips(replicas) {
  const numbered = replicas.length <= NUMBERED_CHIPS_MAX;
  return el(`div.chips.${numbered ? "" : "dense"}`, replicas.map((one) => replicaChip(one, numbered ? String(one.shard.shard) : "")));
}

/** @param {Placed[]} replicas */
function ledCount(replicas) {
  return replicas.filter((placed) => roleOf(placed) === "leader").length;
}

/**
 * @param {ClusterNode} node
 * @param {Cluster} cluster
 */
function statePill(node, cluster) {
  if (!node.answers) return pill("unavailable", "unreachable");
  if (node.state !== "active") return pill("change", node.state);
  const problem = cluster.problems.find((one) => one.node === node.node);
  return problem ? pill("degraded", problem.code) : pill("healthy", "up");
}

/** @param {ClusterNode} node */
function freeSpace(node) {
  return node.answers && node.disk_needed_bytes > 0 ? bytes(node.disk_free_bytes) : UNKNOWN;
}

/** @param {Cluster} cluster */
export function nodeTable(cluster) {
  const byNode = replicasByNode(cluster);
  const areFew = [...byNode.values()].every((replicas) => replicas.length <= CHIPS_IN_ROW_MAX);
  const zoned = hasZones(cluster);
  const heads = [
      ...(zoned ? [ "Zone" ] : []), "Node", "State", areFew ? "Replicas" : "#Replicas", "#Leads",
      "#Disk free"
  ];
  return table(heads, nodesByZone(cluster).flatMap(([, nodes ]) => nodes).map((node) => {
      const replicas = byNode.get(node.node) || [];
      return [
          ...(zoned ? [ el("span.name", node.zone || UNKNOWN) ] : []),
          el("strong", String(node.node), {title : node.address}),
          statePill(node, cluster),
          areFew ? chips(replicas) : count(replicas.length),
          count(ledCount(replicas)),
          freeSpace(node),
      ];
  }));
}

/** @param {ClusterNode} node */
function facts(node) {
  const { memory_resident: resident, memory_budget: budget } = node;
  /** @type {[string, import("./dom.js").Child[]][]} */
  const rows = [
    ["Disk free", [freeSpace(node), el("span.faint", node.disk_needed_bytes > 0 ? `, needs ${bytes(node.disk_needed_bytes)}` : "")]],
    ["Memory", resident && budget ? [bytes(resident), el("span.faint", ` of ${bytes(budget)}`), meter(resident / budget)] : [UNKNOWN]],
    ["Log", [bytes(node.log_bytes)]],
    ["Sync", [`${node.disk_ms || "< 1"} ms`]],
    ["Round trip", [`${node.link_ms || "< 1"} ms`]],
    ["Up for", [duration(node.uptime_ms)]],
    ["Version", [node.version]],
  ];
  return el("dl", rows.flatMap(([name, value]) => [el("dt", name), el("dd", value)]));
}

/**
 * @param {ClusterNode} node
 * @param {Placed[]} replicas
 * @param {Cluster} cluster
 */
function card(node, replicas, cluster)
{
    return el("section.card.node", [
        el("div.head", [ el("h2", `Node ${node.node}`), statePill(node, cluster) ]),
        el("p.faint.mono", node.address),
        node.host === null ? null : el("p.faint.mono", `host ${node.host}`),
        node.answers ? facts(node) : remark("It does not answer. The overview says what to do."),
        el("h3", `${plural(replicas.length, "replica")}, leads ${count(ledCount(replicas))}`),
        chips(replicas),
    ]);
}

/**
 * @param {string | null} zone
 * @param {ClusterNode[]} nodes
 * @param {Cluster} cluster
 */
function zoneHead(zone, nodes, cluster)
{
    const answering = nodes.filter((node) => node.answers).length;
    return el("div.zone", [
        el("h2", zone === null ? "No zone" : `Zone ${zone}`),
        el("span.faint", `${count(answering)} of ${plural(nodes.length, "node")} answering`),
        zone !== null && zone === cluster.preferred_zone ? pill("change", "preferred for leaders")
                                                         : null,
    ]);
}

/**
 * @param {import("./types.js").Report} report
 * @param {Cluster} cluster
 */
export function showNodes(report, cluster) {
  const byNode = replicasByNode(cluster);
  const zones = nodesByZone(cluster).flatMap(
      ([ zone,
         nodes ]) => [hasZones(cluster) ? zoneHead(zone, nodes, cluster) : null,
                      ...nodes.map((node) => card(node, byNode.get(node.node) || [], cluster)),
  ]);
  show("nodes", [...zones, chipLegend() ]);
}
