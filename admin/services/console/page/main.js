// Fetches the report every second, and shows the page that the address names.

import { showActivity } from "./activity.js";
import { PAGES, currentPage, linkTo, token } from "./address.js";
import { showBalance, showBalanceChoice, turnVnodePage } from "./balance.js";
import { byId, el, show } from "./dom.js";
import { clock, duration } from "./format.js";
import { showNodes } from "./nodes.js";
import { showOverview } from "./overview.js";
import { pill, sentence } from "./parts.js";
import { showRingChoice } from "./ring_card.js";
import { showShards, turnPage } from "./shards.js";
import { showTimeline } from "./timeline.js";
import { takeUsage } from "./usage.js";

/** @typedef {import("./types.js").Report} Report */
/** @typedef {{word: string, title: string, text: string}} Alarm */

const POLL_MS = 1000;
const TIMEOUT_MS = 4000;
const ROUTER_LATE_MS = 2500; // Routers report every second.
const STALE_MS = 15000; // A look at unreachable nodes takes a few seconds, but not so long.

/** @type {Record<string, (report: Report, cluster: import("./types.js").Cluster) => void>} */
const VIEWS = {
  overview: showOverview,
  nodes: showNodes,
  shards: showShards,
  balance: showBalance,
  activity: showActivity,
  timeline: showTimeline,
};

/** @type {Report | null} */
let report = null;
let reportCameMs = 0; // By performance.now(), since the console process may run by another clock.
/** @type {"fine" | "refused" | "gone"} */
let contact = "fine";

/** @returns {Alarm | null} The reason why the page does not show the present. */
function alarm() {
  const shown = report && report.cluster ? ` This page shows the cluster as it was at ${clock(report.cluster.at_ms)}.` : "";
  if (contact === "refused") {
    const text = "Open the whole address that `torc-admin console` has printed. Each start of it has a new token.";
    return { word: "no access", title: "The token is missing or wrong.", text: text + shown };
  }
  if (contact === "gone") {
    const text = "The cluster may be healthy. If `torc-admin console` has exited, start it again, and open its new address.";
    return { word: "unknown", title: "This page has lost the console process.", text: text + shown };
  }
  if (report !== null && report.lost_ms !== 0) {
    const text = `No node has answered since ${clock(report.lost_ms)}. Check whether the nodes run, and the network to them.`;
    return { word: "no contact", title: "The console has lost the cluster.", text: text + shown };
  }
  if (report !== null && performance.now() - reportCameMs > STALE_MS) {
    return { word: "unknown", title: `The console has waited ${duration(STALE_MS)} or more for the nodes.`, text: shown };
  }
  return null;
}

/**
 * The cluster gives a router 10 s before it counts as unreachable. Clients do not wait that long.
 * @param {import("./types.js").Cluster} cluster
 */
function healthOf({ health, routers }) {
  const serving = routers.filter(({ state }) => state === "serving");
  const isSilent = serving.length > 0 && serving.every(({ silent_ms: ms }) => ms >= ROUTER_LATE_MS);
  return health === "healthy" && isSilent ? { tone: "degraded", word: "no router reports" } : { tone: health, word: health };
}

function render() {
  const page = currentPage();
  const cluster = report && report.cluster;
  const raised = alarm();
  const { tone, word } = cluster ? healthOf(cluster) : { tone: "connecting", word: "connecting" };
  const isPaced = cluster !== null && cluster.pacing.length > 0;
  show("nav", [...PAGES].map(([id, title]) => el("a", title, { href: linkTo(id), "aria-current": id === page ? "page" : "false" })));
  show("health", raised ? pill("lost", raised.word) : [pill(tone, word), isPaced ? pill("paced", "pacing clients") : null]);
  show("banner", raised && el("p", [el("strong", raised.title), " ", ...sentence(raised.text)]));
  document.title = `torc: ${raised ? raised.word : word}`;
  document.body.classList.toggle("stale", raised !== null);
  byId("main").hidden = cluster === null;
  if (byId(page).hidden) scrollTo(0, 0);
  for (const id of PAGES.keys()) byId(id).hidden = id !== page;
  if (report === null || cluster === null) return;
  show("cluster", el("span", `cluster ${cluster.id.slice(0, 8)}`, { title: cluster.id }));
  VIEWS[page](report, cluster);
}

function renderChoice() {
  if (report === null || report.cluster === null) return;
  (currentPage() === "balance" ? showBalanceChoice : showRingChoice)(report.cluster);
}

/** @param {AbortSignal} signal */
function options(signal) {
  return { headers: { Authorization: `Bearer ${token()}` }, signal };
}

let isFetchingUsage = false;
let fetchedUsageMs = 0;

/** The usage may be megabytes, so the reports do not wait for it. After a failure, the next report asks again. */
function fetchUsage() {
  if (isFetchingUsage || report === null || report.usage_ms === fetchedUsageMs) return;
  const wantedMs = report.usage_ms;
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), STALE_MS);
  isFetchingUsage = true;
  fetch("usage", options(abort.signal)).then((response) => (response.ok ? response.json() : null)).catch(() => null).then((next) => {
    isFetchingUsage = false;
    clearTimeout(timer);
    if (next === null) return;
    fetchedUsageMs = wantedMs;
    takeUsage(next);
    render();
  });
}

async function fetchReport() {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), TIMEOUT_MS);
  try {
    const response = await fetch("report", options(abort.signal));
    if (response.ok) {
      /** @type {Report} */
      const next = await response.json();
      if (report === null || next.at_ms !== report.at_ms) reportCameMs = performance.now();
      report = next;
    }
    contact = response.status === 403 ? "refused" : "fine";
  } catch (error) {
    contact = "gone";
  } finally {
    clearTimeout(timer);
  }
}

async function poll() {
  await fetchReport();
  setTimeout(poll, POLL_MS);
  if (contact === "fine") fetchUsage();
  render();
}

for (const event of ["hashchange", "resize", "input", "choice"]) addEventListener(event, render);
addEventListener("point", renderChoice);
for (const query of ["(prefers-color-scheme: dark)", "(prefers-reduced-motion: reduce)"]) {
  matchMedia(query).addEventListener("change", render);
}
for (const [id, step] of Object.entries({ previous: -1, next: 1 })) {
  byId(id).addEventListener("click", () => {
    turnPage(step);
    render();
  });
  byId(`vnode-${id}`).addEventListener("click", () => {
    turnVnodePage(step);
    render();
  });
}
render();
poll();
