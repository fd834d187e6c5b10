// Runs in the page. From now on, it turns each real report into one of a cluster with 1,000 shards and 65,536
// vnodes, in which shard 777 has no leader and a transaction waits for a key that is made of markup. The last
// vnode is huge, and a decision has moved it. Node 1 paces writes, and an order is under way.

const realFetch = window.fetch;

const column = Array.from({ length: 65536 }, (_, vnode) => (vnode === 65535 ? 2 ** 36 : 1024));
const rates = ["load", "reads", "writes", "read_bytes", "written_bytes"].map((name) => `${name}_per_minute`);
const vnodes = Object.fromEntries(["bytes", "keys", ...rates].map((name) => [name, column]));
const names = { 65535: `{<i>tenant</i>}${"x".repeat(60)}` };

window.fetch = async (...request) => {
  if (request[0] === "usage") return new Response(JSON.stringify({ missing: "", shards: [], vnodes, names }));
  /** @type {import("../../../../admin/services/console/page/types.js").Report} */
  const report = await (await realFetch(...request)).json();
  const { cluster, activity } = report;
  if (cluster === null || activity === null) throw new Error("the real report is empty");
  cluster.shards = Array.from({ length: 1001 }, (_, shard) => ({
    ...cluster.shards[1],
    shard,
    leader: shard === 777 ? null : 1 + (shard % 3),
  }));
  cluster.ring.owners = Array.from({ length: 65536 }, (_, vnode) => 1 + (vnode % 1000));
  cluster.ring.targets = cluster.ring.owners;
  cluster.ring.decided_by = column.map((size) => (size > 1024 ? 1000 : 0));
  cluster.ring.came_from = column.map((size) => (size > 1024 ? 42 : 0));
  cluster.decisions = [{ number: 1000, time_ms: 1, moves: "vnodes", count: 1, text: "it has <b>markup</b>" }];
  cluster.pacing = [{ node: 1, router: null, text: "node 1 is pacing writes" }];
  if (cluster.order !== null) cluster.order = { ...cluster.order, is_under_way: true, percent: 31 };
  report.usage_ms = 1;
  const lock = { key: "<img src=x onerror=alert(2)>", cut: false, mode: "write" };
  const txn = { id: "c2ff42ddd84efee3", age_ms: 18000, state: "voting", coordinator: 5, participants: [5, 777] };
  const list = [{ ...txn, awaited: [777], locks_held: 1, waits_for: ["1"], parts: [{ locks: [lock], blocked: lock }] }];
  activity.txns = { list, count: 1, all_asked: false, missing: [{ shard: 777, why: "it has no leader" }] };
  return new Response(JSON.stringify(report));
};
