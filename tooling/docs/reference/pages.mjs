/**
 * The reference pages, generated from the source without a build. `npm run docs` writes them, and `npm run check` fails when
 * one is stale.
 */
import { pagesWithFigures } from "../figures/pages.mjs";
import { cliPage } from "./cli-page.mjs";
import { configurationPage } from "./configuration-page.mjs";
import { failureCostsPage, failuresPage } from "./failures-page.mjs";
import { httpPage } from "./http-page.mjs";

/** @typedef {import("./sources.mjs").Source} Source */

const RULES = "deploy/prometheus/redoubt.rules.yml";

/** A chart can read only files in its own folder. @param {Source[]} files */
const chartRules = (files) =>
  `# A copy of ${RULES}. To update it, run: npm run docs\n${files.find(({ path }) => path === RULES)?.text}`;

/**
 * @param {import("./product.mjs").Product} product
 * @param {Source[]} files all files of the repository
 * @returns {{ path: string, text: string }[]} the pages that are missing or stale, with the text that they should have
 */
export function stalePages(product, files) {
  return [
    { path: "docs/reference/cli.md", text: cliPage(product.buildProgram(), files) },
    { path: "docs/reference/http.md", text: httpPage(files) },
    { path: "docs/reference/configuration.md", text: configurationPage(product, files) },
    { path: "docs/reference/failures.md", text: failuresPage(files) },
    { path: "docs/internals/failure-costs.md", text: failureCostsPage(files) },
    { path: "deploy/helm/rules.yaml", text: chartRules(files) },
    ...pagesWithFigures(files),
  ].filter(({ path, text }) => files.find((file) => file.path === path)?.text !== text);
}
