/** Copies of examples/conduit with planted defects, for `npm run bench:attack` and the tests of sanctions. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const CONDUIT = fileURLToPath(new URL("../../../examples/conduit", import.meta.url));

/** Replaces `{{field}}` in a text by that field of the calling user. */
const EXPAND = `const expand = (text: string, user: object | null): string =>
  text.replace(/\\{\\{(\\w+)\\}\\}/g, (_, field) => String(Reflect.get(user ?? {}, field)));`;

/** Each is a text of execution.ts and its replacement. */
export const DEFECTS = /** @type {const} */ ({
  /** The input is the cause. */
  "template in a comment": [", body, createdAt,", ", body: expand(body, context.data.viewer), createdAt,"],
  /** The same, in an operation with a secret field. */
  "template in a bio": ['user.bio = changes.bio ?? "";', 'user.bio = expand(changes.bio ?? "", user);'],
  /** Stored data is the cause, and whoever favorites the article is a victim. */
  "template in a stored article": [
    "{ ...post, favoritesCount: post.favoritesCount + 1 }",
    "{ ...post, description: expand(post.description, data.viewer), favoritesCount: post.favoritesCount + 1 }",
  ],
  /** Stored data is the cause, and there is no result to test. */
  "error on a stored article": [
    "    if (!data.favorite) return;\n",
    '    if (data.post?.description === "") throw new RangeError("no description");\n    if (!data.favorite) return;\n',
  ],
});

/** Each is a text of acceptance.ts and its replacement, and makes a derived read fail on one stored value. */
export const READ_DEFECTS = /** @type {const} */ ([
  [
    "profile: { refusals: noProfile, reply: theProfile },",
    `profile: { refusals: noProfile, reply: (view) => {
      const { profile } = theProfile(view);
      if (profile.bio === "throw") throw new RangeError("a bad bio");
      while (profile.bio === "hang");
      return { profile };
    } },`,
  ],
]);

/**
 * @param {string} folder is created
 * @param {readonly (keyof typeof DEFECTS)[]} defects
 * @param {number} [version] of the contract
 * @param {readonly (readonly [string, string])[]} [acceptance] changes to acceptance.ts
 */
export function writeConduitWith(folder, defects, version = 1, acceptance = []) {
  /** @param {string} file @param {readonly (readonly [string, string])[]} changes */
  const copy = (file, changes) => {
    let text = readFileSync(join(CONDUIT, file), "utf8");
    for (const [old, replacement] of changes) {
      if (text.split(old).length !== 2) throw new Error(`${file}: "${old.trim()}" expected exactly once`);
      text = text.replace(old, () => replacement);
    }
    writeFileSync(join(folder, file), text);
  };
  mkdirSync(folder, { recursive: true });
  copy("acceptance.ts", acceptance);
  copy("contract.ts", [["version: 1,", `version: ${version},`]]);
  copy("execution.ts", [["export default ", `${EXPAND}\n\nexport default `], ...defects.map((name) => DEFECTS[name])]);
}
