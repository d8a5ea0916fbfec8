/**
 * The manager's root hands each subject an object literal that names its parts, so the compiler refuses any part that the subject
 * does not declare. It never hands over the manager, one of its sections, or an object that was put together for several.
 */
import { lineAt } from "../source.mjs";

const rootFile = /^apps\/cluster\/src\/configuration-manager\/[^/]+\.ts$/;
const subjectImport = /^import \{([^}]*)\} from "\.\/[^"]+\/[^"]+"/gm;
const section = "this|manager|base|replication|application|security|overview";
const alias = new RegExp(
  `(\\w+): (?:\\w+<)?(?:${section}|\\w*Parts)\\b(?![.[(])|const (\\w+) = (?:\\{\\s*\\w|(?:\\{ \\.\\.\\.)?(?:${section})[;, ])`,
  "gi",
);

/** The arguments of the call whose parenthesis opens the text, without what is in further parentheses. @param {string} text */
function argumentsOf(text) {
  let [found, depth] = ["", 0];
  for (const character of text) {
    if (character === ")" && --depth === 0) break;
    if (character === "(") depth += 1;
    if (depth === 1) found += character;
  }
  return `${found})`;
}

/** @param {import("../project.mjs").SourceFile} file */
function problemsOf({ path, code, bare }) {
  const subjects = [...code.matchAll(subjectImport)].flatMap(([, names]) => names?.match(/\w+/g) ?? []);
  const bundles = [section, ...[...bare.matchAll(alias)].map(([, typed, assigned]) => typed ?? assigned)].join("|");
  const whole = new RegExp(`(?<=[(,:{>]\\s*)(?:\\.\\.\\.)?(?:this\\.|manager\\.)?(?:${bundles})(?=\\s*[,)}])`);
  return [...bare.matchAll(/(?<![.\w])\w+(?=\()/g)].flatMap(({ 0: name, index }) => {
    const [found] = (subjects.includes(name) && whole.exec(argumentsOf(bare.slice(index)))) || [];
    const message = `${name} is handed ${found}: pass an object literal with the parts that it uses`;
    return found ? [{ file: path, line: lineAt(bare, index), message }] : [];
  });
}

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "wiring",
  check: (project) => project.files.filter(({ path, isTest }) => rootFile.test(path) && !isTest).flatMap(problemsOf),
};
