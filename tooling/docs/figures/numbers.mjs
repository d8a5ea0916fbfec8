/** How the tables print figures. */

/**
 * Three significant digits, and thousands set apart by a space.
 * @param {number} value
 * @throws {Error} if a report lacks the figure
 */
export function figure(value, digits = 3) {
  if (!Number.isFinite(value)) throw new Error(`a figure is ${value}`);
  const [whole = "", fraction] = String(Number(value.toPrecision(digits))).split(".");
  return [whole.replace(/\B(?=(\d{3})+$)/g, " "), ...(fraction ? [fraction] : [])].join(".");
}

/** @param {number} value */
export const count = (value) => figure(value, 15);

/** @param {number} value */
export const ratio = (value) => figure(value, 2);

/** @param {number} value */
export const seconds = (value) => `${figure(value, value < 100 ? 2 : 3)} s`;

/** @param {number} bytes */
export const mebibytes = (bytes) => `${figure(bytes / 2 ** 20)} MiB`;

/** @param {Record<string, number>} parts */
export const sumOf = (parts) => Object.values(parts).reduce((sum, part) => sum + part, 0);

/** A miss is bold. @param {string} text @param {boolean} isMet */
export const judged = (text, isMet) => (isMet ? text : `**${text}, missed**`);

/** @param {import("../../../bench/results/record.mjs").Run["machine"]} machine */
export const hardware = ({ cpu, cores, node }) =>
  `${cores} cores of ${cpu.replace(/\((R|TM)\)| Processor| CPU/g, "")}, Node.js ${Number.parseInt(node.slice(1), 10)}`;
