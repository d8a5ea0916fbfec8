import { dirname, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { NextConfig } from "next";

const repositoryRoot = resolve(dirname(fileURLToPath(import.meta.url)), "../..");

const config: NextConfig = {
  output: "standalone",
  outputFileTracingRoot: repositoryRoot,
  // Both have the parsers of URL state, which a page would otherwise load twice.
  turbopack: { root: repositoryRoot, resolveAlias: { "nuqs/server": { browser: "nuqs" } } },
  poweredByHeader: false,
  reactStrictMode: true,
  experimental: {
    // Load pages on demand: a console is idle most of the time.
    preloadEntriesOnStart: false,
    // A replay can take the manager longer than the proxy's default of 30 s.
    proxyTimeout: 120_000,
    // The console runs without --enable-source-maps, and the package leaves the maps out.
    serverSourceMaps: false,
    // A few large scripts compress better than many small ones.
    turbopackChunking: { minChunkSize: 300_000, maxMergeChunkSize: 600_000 },
    turbopackSourceMaps: false,
    turbopackInputSourceMaps: false,
    // Whole chunks minify better than their modules, and e2e/console/size.spec.ts limits the size of a page.
    turbopackMinifyBeforeChunking: false,
    turbopackFileSystemCacheForBuild: process.env.REDOUBT_BUILD_CACHE !== "no",
  },
  // `npm run check` checks them. The build then needs no types of the cluster, and is not repeated whenever that changes.
  typescript: { ignoreBuildErrors: true },
  // Socket.IO's path has no trailing slash; a redirect would break the handshake.
  skipTrailingSlashRedirect: true,
  // Prisma's runtime loads its own WebAssembly from beside its files, so it must stay where it is.
  serverExternalPackages: ["@redoubt/database", "@prisma/client", "@prisma/adapter-pg", "pg"],
  headers: async () => [
    {
      source: "/:path*",
      headers: [
        { key: "X-Content-Type-Options", value: "nosniff" },
        { key: "Referrer-Policy", value: "same-origin" },
        { key: "X-Frame-Options", value: "DENY" },
        { key: "Cross-Origin-Opener-Policy", value: "same-origin" },
        { key: "Permissions-Policy", value: "camera=(), geolocation=(), microphone=()" },
      ],
    },
  ],
};

export default config;
