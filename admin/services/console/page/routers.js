// The routers that the nodes know, with their clients and certificates.

import { el, show } from "./dom.js";
import { UNKNOWN, count, plural } from "./format.js";
import { pill, remark, sum, table } from "./parts.js";

/** @type {Record<string, string>} */
const TONES = { serving: "healthy", refused: "unavailable", unreachable: "unavailable", stopped: "routine" };

/** @param {import("./types.js").Router} router */
function row(router) {
  const expiresMs = router.certificate_expires_ms;
  return [
    el("span.mono.name", router.address),
    el("span.name", router.zone || UNKNOWN),
    router.cut_off ? pill("unavailable", "cut off") : pill(TONES[router.state], router.state),
    router.version || UNKNOWN,
    count(router.clients),
    count(router.commands_per_s),
    expiresMs === null ? UNKNOWN : new Date(expiresMs).toLocaleDateString("en-GB", { dateStyle: "medium" }),
  ];
}

/** @param {import("./types.js").Cluster} cluster */
export function showRouters({ routers, knows_all_routers: knowsAll }) {
  const serving = routers.filter((router) => router.state === "serving" && !router.cut_off);
  const others = routers.filter((router) => !serving.includes(router));
  const clients = plural(sum(serving, (router) => router.clients || 0), "client");
  const heads = ["Address", "Zone", "State", "Version", "#Clients", "#Commands/s", "#Cert expires"];
  const none = knowsAll ? "No router is connected." : "The nodes cannot tell now which routers are connected.";
  const share = `${count(serving.length)} of ${count(routers.length)} serving, ${clients}${knowsAll ? "" : "; there may be more"}`;
  show("routers-summary", routers.length === 0 ? "" : share);
  show("router-rows", routers.length === 0 ? remark(none) : table(heads, [...others, ...serving].map(row)));
}
