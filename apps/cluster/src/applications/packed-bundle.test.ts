import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { beforeEach, expect, test } from "vitest";
import { testFolder } from "../../../../tooling/test/test-folder.test-support.ts";
import { BUNDLE_FILES, type BundleFile, bundleHash, loadApplication, sha256 } from "./load-application.ts";
import { packBundle, unpackBundle } from "./packed-bundle.ts";

type Files = Record<BundleFile, string>;

const contract = JSON.stringify({ name: "shop", title: "Shop", version: 2, operations: {}, objects: {} });
const files = {
  ...Object.fromEntries(BUNDLE_FILES.map((name) => [name, `// ${name} é`])),
  "contract.json": contract,
} as Files;
const hashOf = (given: Files): string =>
  bundleHash(Object.fromEntries(BUNDLE_FILES.map((name) => [name, sha256(given[name])])) as Files);
const gzipped = (value: object): Buffer => gzipSync(JSON.stringify(value));
const hash = hashOf(files);

let folder: string;
beforeEach(() => {
  folder = testFolder();
});

test("a bundle survives packing, also when it arrives twice at once, and replaces a damaged copy", async () => {
  await Promise.all([1, 2].map(() => unpackBundle(gzipped(files), hash, folder)));
  expect(loadApplication(join(folder, hash)).contract.version).toBe(2);
  const packed = await packBundle(join(folder, hash));
  writeFileSync(join(folder, hash, "execution.mjs"), "damaged");
  await unpackBundle(packed, hash, folder);
  expect(readFileSync(join(folder, hash, "execution.mjs"), "utf8")).toBe(files["execution.mjs"]);
  expect(readdirSync(folder)).toEqual([hash]);
});

const notContract = { ...files, "contract.json": "null" };
/** gzip members can be concatenated. */
const huge = Buffer.concat(new Array(65).fill(gzipSync(Buffer.alloc(2 ** 20))));

test.each([
  ["changed code", gzipped({ ...files, "execution.mjs": "" }), hash, "the files have the hash"],
  ["another file", gzipped({ ...files, "../x": "" }), hash, "exactly these files"],
  ["a missing file", gzipped({ "contract.json": contract }), hash, "exactly these files"],
  ["a cut upload", gzipped(files).subarray(0, 40), hash, "complete gzip data"],
  ["no contract", gzipped(notContract), hashOf(notContract), "contract.json is not a contract"],
  ["too much data", huge, hash, "at most 64 MiB"],
])("%s is refused, and nothing is stored", async (_what, packed, claimed, message) => {
  await expect(unpackBundle(packed, claimed, folder)).rejects.toThrow(message);
  expect(readdirSync(folder)).toEqual([]);
});
