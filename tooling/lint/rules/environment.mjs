/**
 * The environment is parsed once, in each program's env.ts; all other code gets its values from there. Tests, developer
 * tools and configuration files start other programs, and may read it directly.
 */
import { findAll } from "../project.mjs";

const allowed = [
  /^prisma\/config\.ts$/,
  /^packages\/database\/scripts\//,
  /^apps\/(cluster|cli|console)\/src\/env\.ts$/,
  /^apps\/console\/src\/instrumentation\.ts$/,
  /^packages\/(database|delivery)\/src\/env\.ts$/,
  /^packages\/application\/src\/test-kit\/cluster\/env\.ts$/,
  /^(tooling|e2e)\//,
  /(^|\/)[\w-]+\.config\.\w+$/,
];
const pattern = /(?<![\w$])process\s*(\?\.|\.)\s*env(?![\w$])|(?<![\w$])import\s*\.\s*meta\s*\.\s*env(?![\w$])/g;

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "environment",
  check(project) {
    return project.files
      .filter(({ path, isCode, isTest }) => isCode && !isTest && !allowed.some((place) => place.test(path)))
      .flatMap((file) => findAll(file, file.bare, pattern, () => "process.env may be read only in env.ts"));
  },
};
