/**
 * Who may import whom, as data. Whatever is not allowed here is forbidden.
 */

/**
 * @typedef {object} Boundary
 * @property {string} folder that the rule covers, with a slash at its end
 * @property {string[]} ours names of our packages that it may import, subpaths included
 * @property {string[]} [types] names or subpaths of which only types may be imported
 * @property {string[] | "any"} external packages of others; "any" = whatever its package.json lists
 * @property {boolean} node whether it may import `node:` modules; tests always may
 */

/** @type {Boundary[]} */
export const boundaries = [
  { folder: "packages/shared/", ours: [], external: ["zod"], node: false },
  // Only the test kit needs the compiler, bundler and generator; an application's run-time imports need just zod and
  // hashes.
  {
    folder: "packages/application/src/test-kit/",
    ours: ["@redoubt/shared"],
    external: ["zod", "fast-check", "pure-rand", "esbuild", "typescript"],
    node: true,
  },
  { folder: "packages/application/", ours: ["@redoubt/shared"], external: ["zod", "@noble/hashes"], node: true },
  {
    folder: "packages/protocol/",
    ours: ["@redoubt/shared"],
    types: ["@redoubt/application"],
    external: [],
    node: false,
  },
  { folder: "packages/adversary/", ours: ["@redoubt/shared", "@redoubt/protocol"], external: [], node: false },
  {
    folder: "packages/simulator/",
    ours: ["@redoubt/shared", "@redoubt/protocol", "@redoubt/application", "@redoubt/adversary"],
    external: ["zod"],
    node: false,
  },
  { folder: "packages/client/", ours: ["@redoubt/shared"], external: [], node: true },
  {
    folder: "packages/database/",
    ours: ["@redoubt/shared"],
    external: [
      "prisma",
      "@prisma/client",
      "@prisma/adapter-pg",
      "@prisma/driver-adapter-utils",
      "@prisma/schema-engine-wasm",
      "pg",
    ],
    node: true,
  },
  {
    folder: "packages/delivery/",
    ours: ["@redoubt/shared"],
    external: ["@xmpp/client", "jose", "nodemailer", "undici", "zod"],
    node: true,
  },
  {
    folder: "apps/cluster/",
    ours: [
      "@redoubt/shared",
      "@redoubt/protocol",
      "@redoubt/application",
      "@redoubt/client",
      "@redoubt/database",
      "@redoubt/delivery",
      "@redoubt/adversary",
    ],
    external: "any",
    node: true,
  },
  { folder: "apps/cli/bundle-command.mjs", ours: ["@redoubt/cluster/own-places"], external: ["esbuild"], node: true },
  { folder: "apps/cli/starter/", ours: ["@redoubt/application"], external: ["zod"], node: false },
  {
    folder: "apps/cli/",
    ours: [
      "@redoubt/shared",
      "@redoubt/client",
      "@redoubt/simulator",
      "@redoubt/adversary",
      "@redoubt/application",
      "@redoubt/application/test",
    ],
    types: ["@redoubt/cluster/api"],
    external: "any",
    node: true,
  },
  {
    folder: "apps/console/",
    ours: ["@redoubt/shared", "@redoubt/database/auth"],
    types: ["@redoubt/cluster/api"],
    external: "any",
    node: true,
  },
  { folder: "examples/vulnerable-shop/traffic/", ours: [], external: [], node: false },
  { folder: "examples/billing/provider/", ours: [], external: [], node: true },
  { folder: "examples/", ours: ["@redoubt/application"], external: ["zod"], node: false },
  {
    folder: "bench/",
    ours: [
      "@redoubt/shared",
      "@redoubt/application",
      "@redoubt/client",
      "@redoubt/protocol",
      "@redoubt/database",
      "@redoubt/cluster/bench",
    ],
    external: "any",
    node: true,
  },
];

/** The only folder of apps/cluster that may import misbehaviour. */
export const drillsFolder = "apps/cluster/src/drills/";

/** Folders of packages/protocol/src that are components; one may not import another. */
export const componentFolders = [
  "traffic-regulator",
  "execution-server",
  "acceptance-test-server",
  "state-replica",
  "state-master",
  "configuration-manager",
  "health-monitor",
];

/** The folders and shared files of apps/cluster/src. Each may import only those that follow it. */
export const clusterLayers = [
  "drills",
  "backup",
  "launch",
  "configuration-manager",
  "node-agent",
  "traffic-regulator",
  "execution-server",
  "state-replica",
  "state-master",
  "acceptance-test-server",
  "isolation",
  "archive",
  "server-base",
  "start",
  "workers",
  "applications",
  "runtime",
  "adapters",
  "env.ts",
  "engine-flags.ts",
  "database-hosts.ts",
];

/**
 * The folders of packages/application/src, and `.` for the entry point directly in it. Each may import only those that
 * follow it, so no two import each other.
 */
export const applicationLayers = [
  "test-kit",
  "test-kit/attack",
  "test-kit/mistakes",
  "test-kit/mutants",
  "test-kit/threads",
  "test-kit/forgeries",
  "test-kit/findings",
  "test-kit/cases",
  "test-kit/instrumentation",
  "test-kit/cluster",
  ".",
  "compiler/migration",
  "compiler/versions",
  "compiler/review",
  "compiler/definition",
  "compiler/schemas",
  "engine/failures",
  "engine/execution",
  "engine/requests",
  "engine/acceptance",
  "engine/privacy",
  "engine/policies",
  "engine/accounts",
  "engine/effects",
  "engine/records",
  "engine/scope",
  "engine/constraints",
  "engine/indexes",
  "authoring",
  "model/schemas",
  "model/contract",
  "model/names",
  "model/values",
];

/** The manager's base layer. Its other folders are subjects, and the files directly in it are the root. */
export const managerBase = ["api", "links", "membership", "storage"];
