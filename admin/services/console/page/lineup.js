// Says where on the ring each vnode stands. In the order of their tokens, neighbouring vnodes have different owners,
// and their colours would blur into grey. So the vnodes of a shard stand side by side.

/** @typedef {import("./types.js").Ring} Ring */

export const HEAT_STEPS = 5;
const HEAT_FACTOR = 4;

export class Lineup {
  /**
   * @param {Ring} ring
   * @param {import("./types.js").Column | null} amounts Each vnode is as wide as its amount, so that one large vnode
   *   among 65,536 can be seen and pointed at. null: all are equally wide.
   * @param {number} unit The steps of heat end at round multiples of this amount.
   */
  constructor(ring, amounts, unit) {
    const { owners, targets, decided_by: decidedBy } = ring;
    this.ring = ring;
    this.amounts = amounts;
    const rank = amounts === null ? (/** @type {number} */ v) => decidedBy[v] || 0 : (/** @type {number} */ v) => -(amounts[v] || 0);
    /** The vnodes, clockwise from the top. */
    this.vnodes = [...owners.keys()].sort((a, b) => owners[a] - owners[b] || targets[a] - targets[b] || rank(a) - rank(b));
    /** The index of each vnode in `vnodes`. */
    this.indexes = new Uint32Array(owners.length);
    /** The part of the turn at which each of `vnodes` begins, and then 1. */
    this.starts = new Float64Array(owners.length + 1);

    const known = /** @type {number[]} */ ((amounts || []).filter((amount) => amount !== null));
    const mean = known.reduce((total, amount) => total + amount, 0) / (known.length || 1);
    this.vnodes.forEach((v, i) => {
      const amount = amounts === null || mean === 0 ? 1 : amounts[v];
      this.indexes[v] = i;
      this.starts[i + 1] = this.starts[i] + (amount === null ? mean : amount);
    });
    const whole = this.starts[owners.length];
    this.starts = this.starts.map((start) => start / whole);

    let top = unit * HEAT_FACTOR ** (HEAT_STEPS - 1);
    const most = known.reduce((a, b) => Math.max(a, b), 0);
    while (top < most) top *= HEAT_FACTOR;
    /** The highest amount of each step of heat, ascending. */
    this.heatLimits = Array.from({ length: HEAT_STEPS }, (_, step) => top / HEAT_FACTOR ** (HEAT_STEPS - 1 - step));
  }

  /**
   * Returns the parts of the turn at which the vnode begins and ends.
   * @param {number} vnode
   */
  span(vnode) {
    return [this.starts[this.indexes[vnode]], this.starts[this.indexes[vnode] + 1]];
  }

  /** @param {number} part From 0 to below 1. */
  vnodeAt(part) {
    let [low, high] = [0, this.vnodes.length - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.starts[middle + 1] > part) high = middle;
      else low = middle + 1;
    }
    return this.vnodes[low];
  }

  /**
   * Returns the vnode so many places further clockwise.
   * @param {number} vnode
   * @param {number} places
   */
  neighbour(vnode, places) {
    return this.vnodes[(this.indexes[vnode] + places + this.vnodes.length) % this.vnodes.length];
  }

  /**
   * Returns the first vnode of the next shard, or with -1 that of the shard before.
   * @param {number} vnode
   * @param {number} step 1 or -1.
   */
  nextShard(vnode, step) {
    const { owners } = this.ring;
    const firsts = this.vnodes.filter((v, i) => i === 0 || owners[v] !== owners[this.vnodes[i - 1]]);
    return firsts[(firsts.findIndex((v) => owners[v] === owners[vnode]) + step + firsts.length) % firsts.length];
  }

  /**
   * Returns the vnode's step of heat, or -1 if its amount is not known.
   * @param {number} vnode
   */
  heat(vnode) {
    const amount = this.amounts === null ? null : this.amounts[vnode];
    return amount === null ? -1 : this.heatLimits.findIndex((limit) => amount <= limit);
  }
}
