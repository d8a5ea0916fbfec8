/**
 * An object literal is never spread into another. Doing so only packs properties onto fewer lines, and it hides them from the
 * compiler's check for excess properties. Conditional spreads, which are in parentheses, are fine.
 */
import { findAll } from "../project.mjs";

const spreadLiteral = /\.\.\.\{/g;

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "spreads",
  check: (project) =>
    project.files
      .filter(({ path }) => /\.(tsx?|mjs)$/.test(path))
      .flatMap((file) =>
        findAll(
          file,
          file.code,
          spreadLiteral,
          () => "write the properties of this literal directly, without a spread",
        ),
      ),
};
