/** A source folder stays small enough to take in at a glance. Tests count; subfolders do not. */
import { posix } from "node:path";

export const filesMax = 30;

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "folders",
  check(project) {
    /** @type {Map<string, number>} */
    const counts = new Map();
    for (const { path } of project.files.filter(({ isCode }) => isCode)) {
      counts.set(posix.dirname(path), (counts.get(posix.dirname(path)) ?? 0) + 1);
    }
    return [...counts]
      .filter(([, count]) => count > filesMax)
      .map(([file, count]) => ({ file, line: 1, message: `${count} files, at most ${filesMax}: add subfolders` }));
  },
};
