import { readdirSync, readFileSync } from "node:fs";
import { PRODUCT_VERSION } from "@redoubt/shared";
import { expect, test } from "vitest";
import { DATA_FORMAT, migrationsOf } from "./data-format.ts";

const file = (path: string): URL => new URL(`../../../../${path}`, import.meta.url);

/** Of format 1. */
const FIRST_MIGRATIONS = [
  "20260101000000_init",
  "20260201000000_attributions",
  "20260201000000_explorer",
  "20260301000000_retention",
];

test("an older folder lists its migrations, a current one has none, and a newer one is refused", () => {
  expect(migrationsOf(1)).toHaveLength(DATA_FORMAT - 1);
  expect(migrationsOf(1)[0]).toBe(
    "migrating this data folder: checkpoints of state replicas are rebuilt to include invalid changes",
  );
  expect(migrationsOf(DATA_FORMAT)).toEqual([]);
  expect(() => migrationsOf(DATA_FORMAT + 1)).toThrow(
    `format ${DATA_FORMAT + 1}, and this version supports up to ${DATA_FORMAT}`,
  );
});

test("every migration of a database belongs to a format", () => {
  const folders = ["auth", "manager", "master"].flatMap((schema) => readdirSync(file(`prisma/${schema}/migrations`)));
  const later = folders.filter((name) => /^\d/.test(name) && !FIRST_MIGRATIONS.includes(name));
  const told = migrationsOf(1).join();
  expect(later.filter((name) => !told.includes(name))).toEqual([]);
});

test("the manual's table ends with this format", () => {
  const manual = readFileSync(file("docs/operate/upgrades.md"), "utf8");
  const formats = [...manual.matchAll(/^\| (\d+) \| [0-9a-f]{7} \|/gm)].map(([, format]) => Number(format));
  expect(formats.at(-1)).toBe(DATA_FORMAT);
});

test("the package, the starter, the image and the chart name this version and format", () => {
  const read = (path: string): string => readFileSync(file(path), "utf8");
  const manifest = JSON.parse(read("package.json"));
  expect(manifest).toMatchObject({ version: PRODUCT_VERSION, redoubt: { dataFormat: DATA_FORMAT } });
  expect(read("apps/cli/starter/manifest.json")).toContain(`"redoubt": "${PRODUCT_VERSION}"`);
  expect(read("Dockerfile")).toContain(`ADD redoubt-${PRODUCT_VERSION}.tgz `);
  expect(read("deploy/helm/Chart.yaml").split("\n")).toEqual(
    expect.arrayContaining([
      `version: ${PRODUCT_VERSION}`,
      `appVersion: "${PRODUCT_VERSION}"`,
      `  redoubt/data-format: "${DATA_FORMAT}"`,
    ]),
  );
});
