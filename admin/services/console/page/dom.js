// Builds elements, and puts them into the page. Strings become text nodes, never markup.

/** @typedef {Node | string | null} Child */

/**
 * @param {string} name The tag and its classes: "span.faint.mono".
 * @param {Child | Child[]} [children]
 * @param {Record<string, string>} [attributes] Names that begin with -- are variables of the style.
 */
export function el(name, children = [], attributes = {}) {
  const [tag, ...classes] = name.split(".");
  const element = document.createElement(tag);
  if (classes.length > 0) element.className = classes.join(" ").trim();
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith("--")) element.style.setProperty(key, value);
    else element.setAttribute(key, value);
  }
  for (const child of Array.isArray(children) ? children : [children]) {
    if (child !== null) element.append(child);
  }
  return element;
}

/** @param {string} id */
export function byId(id) {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`the page has no element ${id}`);
  return element;
}

/** @param {string} id */
export function input(id) {
  return /** @type {HTMLInputElement} */ (byId(id));
}

/**
 * @param {HTMLElement} shown
 * @param {HTMLElement} wanted
 */
function copyAttributes(shown, wanted) {
  for (const name of new Set([...shown.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    if (value === shown.getAttribute(name) || name === "open") continue; // The user opens <details>.
    if (value === null) shown.removeAttribute(name);
    else if (name === "style") shown.style.cssText = value; // The security policy forbids the attribute.
    else shown.setAttribute(name, value);
  }
}

/**
 * @param {Node} parent
 * @param {Node} model
 */
function copyChildren(parent, model) {
  const children = [...model.childNodes];
  children.forEach((wanted, i) => {
    const shown = parent.childNodes[i];
    if (shown === undefined) {
      parent.appendChild(wanted);
    } else if (shown.nodeName !== wanted.nodeName) {
      shown.replaceWith(wanted);
    } else if (shown instanceof HTMLElement && wanted instanceof HTMLElement) {
      if (shown.isEqualNode(wanted)) return;
      copyAttributes(shown, wanted);
      copyChildren(shown, wanted);
    } else if (shown.textContent !== wanted.textContent) {
      shown.textContent = wanted.textContent;
    }
  });
  while (parent.childNodes.length > children.length) parent.childNodes[children.length].remove();
}

/**
 * Gives an element new content. Only the differences are changed, so the focus and selected text outlast
 * the next report.
 * @param {string} id
 * @param {Child | Child[]} children
 */
export function show(id, children) {
  copyChildren(byId(id), el("div", children));
}
