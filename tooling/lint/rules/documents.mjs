/**
 * Everything that the documents refer to must exist: files, sections, and a test for each guarantee. A file may be
 * named by a suffix of its path, which survives most moves.
 */
import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { findAll } from "../project.mjs";
import { lineAt } from "../source.mjs";

/** @typedef {import("../project.mjs").Project} Project */
/** @typedef {import("../project.mjs").SourceFile} SourceFile */
/** @typedef {Omit<import("../project.mjs").Problem, "rule">} Finding */

const guarantees = "docs/internals/invariants.md";
const codeBlock = /^```.*?^```/gms;
const link = /\]\((?!https?:)(?<target>[^)#\s]*)(?:#(?<anchor>[^)\s]*))?\)/g;
const quoted = /`(?<path>[\w@./-]+)`/g;
/** A source file by name, or something below one of the folders of the repository. */
const isPath = /^\w[\w@./-]*\.tsx?$|^(apps|bench|deploy|docs|e2e|examples|packages|prisma|tooling)\//;
const isTest = /\.(test|spec)\.ts$|^e2e\/|^packages\/simulator\/src\/|^tooling\/test\/drills\.mjs$/;

/** Code blocks blanked: what they name need not be here. @param {string} text */
const proseOf = (text) => text.replace(codeBlock, (block) => block.replace(/[^\n]/g, " "));

/** @param {string} text @returns {Set<string>} the anchors that GitHub gives its headings */
export function anchorsOf(text) {
  const titles = [...proseOf(text).matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) => title);
  return new Set(
    titles.map((title) =>
      title
        .toLowerCase()
        .replace(/[^\p{L}\p{N}\s_-]/gu, "")
        .replaceAll(" ", "-"),
    ),
  );
}

/** @param {Project} project @param {SourceFile} page @returns {Finding[]} */
function findBrokenLinks(project, page) {
  return [...proseOf(page.text).matchAll(link)].flatMap(({ index, groups: { target = "", anchor } = {} }) => {
    const path = target === "" ? page.path : posix.join(posix.dirname(page.path), target);
    const at = { file: page.path, line: lineAt(page.text, index) };
    if (!existsSync(join(project.root, path))) return [{ ...at, message: `${path} does not exist` }];
    const text = project.files.find((file) => file.path === path)?.text ?? "";
    if (anchor === undefined || anchorsOf(text).has(anchor)) return [];
    return [{ ...at, message: `${path} has no section #${anchor}` }];
  });
}

/** @param {Project} project @param {string} name @returns {string[]} paths that are this or end with it */
const filesNamed = (project, name) =>
  existsSync(join(project.root, name))
    ? [name]
    : project.files.map(({ path }) => path).filter((path) => path.endsWith(`/${name}`));

/** @param {Project} project @param {SourceFile} page @returns {Finding[]} */
function findMissingFiles(project, page) {
  return findAll(page, proseOf(page.text), quoted, (match) => match.slice(1, -1))
    .filter(({ message: name }) => isPath.test(name) && filesNamed(project, name).length === 0)
    .map((found) => ({ ...found, message: `${found.message} does not exist` }));
}

/**
 * In tables with a last column "Shown by" every row names a test, and each name is that of one file.
 * @param {Project} project
 * @param {SourceFile} page
 * @returns {Finding[]}
 */
function findUnshown(project, page) {
  let isClaim = false;
  return page.text.split("\n").flatMap((line, index) => {
    if (!line.startsWith("|")) isClaim = false;
    else if (/\| Shown by \|$/.test(line)) isClaim = true;
    else if (isClaim && !line.startsWith("|---")) {
      const cells = line.split(" | ");
      const names = [...(cells.at(-1) ?? "").matchAll(quoted)].map(([, name = ""]) => name);
      const at = { file: page.path, line: index + 1 };
      const unclear = names
        .filter((name) => filesNamed(project, name).length !== 1)
        .map((name) => ({ ...at, message: `${name} must match the end of exactly one path` }));
      if (names.some((name) => filesNamed(project, name).some((path) => isTest.test(path)))) return unclear;
      return [
        ...unclear,
        { ...at, message: `no test is named for this guarantee: ${cells.slice(0, 2).join(" ").slice(0, 80)}` },
      ];
    }
    return [];
  });
}

/** Decisions that the list of decisions does not lead to. @param {Project} project @returns {Finding[]} */
function findUnlisted({ files }) {
  const list = "docs/internals/adr/README.md";
  const text = files.find(({ path }) => path === list)?.text ?? "";
  return files
    .filter(
      ({ path }) =>
        path.startsWith("docs/internals/adr/") && path !== list && !text.includes(`(${posix.basename(path)})`),
    )
    .map(({ path }) => ({ file: path, line: 1, message: `${list} does not list it` }));
}

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "documents",
  check(project) {
    const pages = project.files.filter(({ path }) => path.endsWith(".md"));
    return [
      ...findUnlisted(project),
      ...pages.flatMap((page) => [
        ...findBrokenLinks(project, page),
        ...findMissingFiles(project, page),
        ...(page.path === guarantees ? findUnshown(project, page) : []),
      ]),
    ];
  },
};
