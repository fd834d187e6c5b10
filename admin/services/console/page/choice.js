// The vnode and the decision that the user has chosen, and the vnode under the pointer.

/** @typedef {{vnode: number | null, pointed: number | null, decision: number | null}} Choice */

/** @type {Choice} */
export const choice = { vnode: null, pointed: null, decision: null };

/**
 * Changes the choice. main.js then shows the page again, after the event "choice" or the cheaper "point".
 * @param {Partial<Choice>} change
 */
export function choose(change) {
  const before = { ...choice };
  Object.assign(choice, change);
  if (before.decision !== choice.decision) dispatchEvent(new Event("choice"));
  else if (before.vnode !== choice.vnode || before.pointed !== choice.pointed) dispatchEvent(new Event("point"));
}

/**
 * Returns the vnode that the page tells about, or null.
 * @param {import("./types.js").Ring} ring
 */
export function shownVnode({ owners }) {
  const vnode = choice.pointed === null ? choice.vnode : choice.pointed;
  return vnode !== null && Number.isInteger(vnode) && vnode >= 0 && vnode < owners.length ? vnode : null;
}
