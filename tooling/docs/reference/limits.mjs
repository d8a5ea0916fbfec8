/**
 * Finds the documented limits: constants whose doc comment ends with a `limit` tag that names their section on the page. On an
 * object the tag covers every member. Each member then needs a comment, and may name another section.
 */
import { evaluate } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Source} Source */
/** @typedef {{ section: string, name: string, value: number, meaning: string }} Limit */

const COMMENT = String.raw`/\*\*((?:(?!\*/)[^])*)\*/\n`;
const CONSTANT = new RegExp(String.raw`^${COMMENT}(?:export )?const (\w+)`, "gm");

/** @param {string} comment */
function readComment(comment) {
  const [meaning = "", section] = comment.replace(/\s*\n\s*\*?\s*/g, " ").split("@limit ");
  return { meaning: meaning.trim(), section: section?.trim() };
}

/** @param {Source[]} sources @param {Source} file @returns {Limit[]} */
function limitsIn(sources, file) {
  return [...file.text.matchAll(CONSTANT)].flatMap(({ 1: comment = "", 2: name = "", index }) => {
    const { meaning, section } = readComment(comment);
    if (section === undefined) return [];
    const value = evaluate(sources, file, name);
    if (typeof value === "number") return [{ section, name, value, meaning }];
    const body = file.text.slice(index, file.text.indexOf("\n}", index));
    return Object.entries(value).map(([member, memberValue]) => {
      const own = new RegExp(`${COMMENT} +${member}[:,]`).exec(body)?.[1];
      if (own === undefined) throw new Error(`${file.path}: describe the limit ${name}.${member} in a doc comment`);
      const described = readComment(own);
      return { section: described.section ?? section, name: member, value: memberValue, meaning: described.meaning };
    });
  });
}

/** A file's limits stay together and in order, because a comment may refer to the one before. @param {Source[]} sources */
export const findLimits = (sources) =>
  sources
    .filter(({ text }) => text.includes("@limit "))
    .map((file) => limitsIn(sources, file))
    .sort(([one], [other]) => ((one?.meaning ?? "") < (other?.meaning ?? "") ? -1 : 1))
    .flat();

/** @type {[word: RegExp, units: [size: number, unit: string][]][]} by a word in the name; the largest unit first */
const UNITS = [
  [/_megabytes_/, [[1, "MiB"]]],
  [
    /_bytes_/,
    [
      [2 ** 30, "GiB"],
      [2 ** 20, "MiB"],
      [2 ** 10, "KiB"],
      [1, "bytes"],
    ],
  ],
  [
    /_ms_/,
    [
      [86_400_000, "d"],
      [3_600_000, "h"],
      [60_000, "min"],
      [1_000, "s"],
      [1, "ms"],
    ],
  ],
  [
    /_seconds_/,
    [
      [86_400, "d"],
      [3_600, "h"],
      [60, "min"],
      [1, "s"],
    ],
  ],
  [/_length_/, [[1, "characters"]]],
];

/** @param {string} name @param {number} value @returns {string} the value in the largest unit that divides it */
export function withUnit(name, value) {
  const words = `_${name.replace(/([a-z])([A-Z])/g, "$1_$2").toLowerCase()}_`;
  const units = UNITS.find(([word]) => word.test(words))?.[1] ?? [];
  const [size, unit] = units.find(([each]) => value % each === 0) ?? [1, ""];
  return `${(value / size).toLocaleString("en-US")} ${unit}`.trim();
}
