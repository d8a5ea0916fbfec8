/**
 * Comments and documents may cite only what a reader can open: an existing page, section or decision of this
 * repository, or an RFC. An item number from an external list explains nothing; state the reason instead.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { findAll } from "../project.mjs";
import { lineAt } from "../source.mjs";
import { anchorsOf } from "./documents.mjs";

/** @typedef {import("../project.mjs").Project} Project */
/** @typedef {import("../project.mjs").SourceFile} SourceFile */
/** @typedef {Omit<import("../project.mjs").Problem, "rule">} Finding */

const protocol = "docs/internals/protocol.md";
const numbered = /\b[RU]\d{1,2}\b(?![-+/=])/g;
const page = /\bdocs\/[\w/-]+\.md\b(?:#[\w-]+)?/g;
const decision = /\bADR (?<number>\d{4})\b/g;
const section = /§(?<number>\d+)/g;
/** Matches a preceding reference to the document, possibly followed by other section numbers. */
const ofProtocol = /protocol\.md\)? (?:§\d+(?:, | and |–))*$/;
const ofStandard = /\b\d{4} (?:§[\d.]+(?:, | and ))*$/;
const lookBehindLength = 80;

/** @param {Project} project @param {SourceFile} file @returns {Finding[]} */
function findForeignSections(project, file) {
  const text = project.files.find(({ path }) => path === protocol)?.text ?? "";
  return [...file.text.matchAll(section)].flatMap(({ 0: match, index, groups: { number = "" } = {} }) => {
    const before = file.text.slice(Math.max(0, index - lookBehindLength), index).replace(/\s+(\*|\/\/) /g, " ");
    if (ofStandard.test(before)) return [];
    const at = { file: file.path, line: lineAt(file.text, index) };
    if (file.path !== protocol && !ofProtocol.test(before))
      return [{ ...at, message: `${match} names no document: cite sections as "${protocol} §3" or "RFC 9112 §3"` }];
    return text.includes(`\n## ${number}. `) ? [] : [{ ...at, message: `${protocol} has no ${match}` }];
  });
}

/** @param {Project} project @param {string} reference a page, possibly with an anchor @returns {string} empty if it exists */
function problemOf(project, reference) {
  const [path = "", anchor] = reference.split("#");
  if (!existsSync(join(project.root, path))) return `${path} does not exist`;
  const text = project.files.find((file) => file.path === path)?.text ?? "";
  return anchor === undefined || anchorsOf(text).has(anchor) ? "" : `${path} has no section #${anchor}`;
}

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "citations",
  check(project) {
    const decisions = new Set(
      project.files.flatMap(({ path }) => /^docs\/internals\/adr\/(?<number>\d{4})-/.exec(path)?.groups?.number ?? []),
    );
    return project.files
      .filter(({ path }) => !path.startsWith("tooling/lint/"))
      .flatMap((file) => [
        ...findAll(
          file,
          file.text,
          numbered,
          (match) => `${match} refers to a list outside the repository: state the reason instead`,
        ),
        ...findAll(file, file.text, page, (reference) => problemOf(project, reference)),
        ...findAll(file, file.text, decision, (match) => (decisions.has(match.slice(4)) ? "" : `there is no ${match}`)),
        ...findForeignSections(project, file),
      ])
      .filter(({ message }) => message !== "");
  },
};
