/**
 * The cores, the simulator and the misbehaviours must be pure: the same inputs give the same outputs, so they use no
 * clock, randomness, promises or I/O. The compiler rejects most of this too, but `Date`, `Math.random` and `async` are
 * part of the language and are rejected only here. The boundaries rule rejects imports of `node:` modules.
 */
import { findAll } from "../project.mjs";

const pureFolders = /^packages\/(protocol|simulator|adversary)\//;

/** Matches standalone words, not property or method names: `this.async` and `{ Date: 1 }` are harmless. */
const bannedWords =
  /(?<![.\w$#])(async|await|Date|Temporal|Promise|setTimeout|setInterval|setImmediate|queueMicrotask|globalThis)(?![\w$]|\??:)/g;
/**
 * These are also common local names, so match their use, in files that declare no variable or parameter of that name.
 * (The compiler rejects the real globals reliably.)
 */
const bannedUses = /(?<![.\w$#])((process|console|performance)(?=\s*(\?\.|[.[]))|fetch(?=\s*\())/g;
const bannedMath = /(?<![\w$])Math\s*\.\s*random(?![\w$])/g;

/**
 * @param {string} bare
 * @param {string} name
 * @returns {boolean} whether the file declares a variable or a parameter of that name
 */
function declares(bare, name) {
  return new RegExp(`(?:\\b(?:const|let|function)\\s+|[({[,]\\s*)${name}\\s*[:=,)}\\]]`).test(bare);
}

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "purity",
  check(project) {
    return project.files
      .filter(({ path, isCode, isTest }) => pureFolders.test(path) && isCode && !isTest)
      .flatMap((file) => [
        ...findAll(file, file.bare, bannedWords, (word) => `${word} is not allowed in a pure core`),
        ...findAll(file, file.bare, bannedUses, (word) => `${word} is not allowed in a pure core`).filter(
          ({ message }) => !declares(file.bare, message.split(" ", 1)[0] ?? ""),
        ),
        ...findAll(
          file,
          file.bare,
          bannedMath,
          () => "Math.random is not allowed in a pure core: use the seeded generator",
        ),
      ]);
  },
};
