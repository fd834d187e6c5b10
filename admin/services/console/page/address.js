// The fragment of the page's address is "#TOKEN/PAGE". A browser sends no fragment to any server.

export const PAGES = new Map([
  ["overview", "Overview"],
  ["nodes", "Nodes"],
  ["shards", "Shards"],
  ["balance", "Balance"],
  ["activity", "Activity"],
  ["timeline", "Timeline"],
]);

/** Leaves out characters that no token has, since a header cannot hold all of them. */
export function token() {
  return location.hash.slice(1).split("/")[0].replace(/\W/g, "");
}

export function currentPage() {
  const page = location.hash.split("/")[1];
  return PAGES.has(page) ? page : "overview";
}

/** @param {string} page */
export function linkTo(page) {
  return `#${token()}/${page}`;
}
