/** docs/reference/configuration.md: settings, environment variables and limits, with the values that the source has. */
import { DEVELOPER_VARIABLES, INTERNAL_VARIABLES, SETTINGS, USER_VARIABLES } from "./configuration-descriptions.mjs";
import { findLimits, withUnit } from "./limits.mjs";
import { code, GENERATED_NOTE, page, table } from "./markdown.mjs";
import { productSources, requireDescribed } from "./sources.mjs";

/** @typedef {import("./product.mjs").Product} Product */
/** @typedef {import("./sources.mjs").Source} Source */

const DESCRIPTIONS = "configuration-descriptions.mjs";
const DATABASE_URL = "REDOUBT_DATABASE_URL_";

/** @param {string} name @param {number | undefined} value */
function defaultText(name, value) {
  if (value === undefined) return "none";
  return value < 1_000 ? code(String(value)) : `${code(String(value))} (${withUnit(name, value)})`;
}

/** @param {Product} product */
function settingsTable({ DEFAULT_SETTINGS }) {
  requireDescribed("setting", Object.keys(DEFAULT_SETTINGS), SETTINGS, DESCRIPTIONS);
  return table(
    ["Setting", "Default", "Unit", "Meaning"],
    Object.entries(SETTINGS).map(([name, { unit, meaning }]) => [
      code(name),
      defaultText(name, DEFAULT_SETTINGS[name]),
      unit,
      meaning,
    ]),
  );
}

/** @param {Product} product */
const degreesTable = ({ DEFAULT_DEGREES, serversMax }) =>
  table(
    ["Component", "Default servers", "Maximum"],
    Object.entries(DEFAULT_DEGREES).map(([component, count]) => [code(component), count, serversMax(component)]),
  );

/** @param {Source[]} files @returns {string[]} */
function variableTables(files) {
  const names = files
    .filter(({ path }) => /\.(tsx?|mjs)$/.test(path) && !path.startsWith("tooling/docs/"))
    .flatMap(({ text }) => text.match(/\bREDOUBT_[A-Z_]+/g) ?? [])
    .map((name) => (name.startsWith(DATABASE_URL) ? DATABASE_URL : name));
  const described = { ...USER_VARIABLES, ...DEVELOPER_VARIABLES, ...INTERNAL_VARIABLES };
  requireDescribed("variable", [...new Set(names)], described, DESCRIPTIONS);
  /** @param {typeof USER_VARIABLES} variables */
  const withDefaults = (variables) =>
    table(
      ["Variable", "Default", "Meaning"],
      Object.entries(variables).map(([name, cells]) => [code(name === DATABASE_URL ? `${name}NAME` : name), ...cells]),
    );
  return [
    withDefaults(USER_VARIABLES),
    "Outbound HTTP, such as alerts and webhooks, also honours `HTTP_PROXY`, `HTTPS_PROXY`, `NO_PROXY` and `NODE_EXTRA_CA_CERTS`. [Backups to S3](../operate/buckets.md) read the usual `AWS_` variables.",
    "### For tests",
    withDefaults(DEVELOPER_VARIABLES),
    "### Set by Redoubt",
    "Redoubt passes these to the processes that it starts. Do not set them yourself.",
    table(
      ["Variable", "Meaning"],
      Object.entries(INTERNAL_VARIABLES).map(([name, meaning]) => [code(name), meaning]),
    ),
  ];
}

/** @param {Source[]} sources @returns {string[]} */
function limitTables(sources) {
  const limits = findLimits(sources);
  const sections = [...new Set(limits.map(({ section }) => section))].sort();
  return sections.flatMap((section) => {
    const rows = limits
      .filter((limit) => limit.section === section)
      .map(({ name, value, meaning }) => [meaning, withUnit(name, value), code(name)]);
    return [`### ${section}`, table(["Limit", "Value", "Name in the source"], rows)];
  });
}

/** @param {Product} product @param {Source[]} files */
export function configurationPage(product, files) {
  const sources = productSources(files);
  return page([
    "# Configuration reference",
    GENERATED_NOTE,
    "A cluster is configured by the flags of [`redoubt up`](cli.md#redoubt-up) at its first start. The configuration is saved in the data folder, so later starts need only `--data`.",
    "## Settings",
    "Set these with `redoubt up --setting NAME=VALUE`. Values are whole numbers. `erasureDelayMs`, `metadataRetentionMs`, `rejuvenationMs` and the memory budgets can be changed [at any time](../operate/settings.md); the others are fixed at the first start.",
    settingsTable(product),
    "## Number of servers",
    "Set these with `redoubt up --degree COMPONENT=N` at the first start, and with [`redoubt degree apply`](cli.md#redoubt-degree-apply) later. State replicas and state masters need an odd number. Acceptance test servers run only in the basic profile.",
    degreesTable(product),
    "## Environment variables",
    ...variableTables(files),
    "## Limits",
    "Limits are fixed in the source. Sizes are bytes of UTF-8. [HTTP API](http.md#errors) explains the errors named here. The sizes of internal caches and batches are not listed.",
    ...limitTables(sources),
  ]);
}
