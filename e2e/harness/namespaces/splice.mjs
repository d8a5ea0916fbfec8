/**
 * Joins two connections. An error on one closes the other.
 * @param {import("node:net").Socket} left
 * @param {import("node:net").Socket} right
 */
export function splice(left, right) {
  for (const [from, to] of /** @type {const} */ ([
    [left, right],
    [right, left],
  ])) {
    from.allowHalfOpen = true;
    from.setNoDelay(true);
    from.on("error", () => to.destroy());
    from.pipe(to);
  }
}
