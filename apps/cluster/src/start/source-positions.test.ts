import { SourceMap } from "node:module";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { expect, test } from "vitest";
import { SourcePositions } from "./source-positions.ts";

test.each([0, 63, 64])("every position maps as in Node's SourceMap, after %i empty lines", async (empty) => {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL("load-bundle.ts", import.meta.url))],
    banner: { js: "\n".repeat(empty) },
    bundle: true,
    platform: "node",
    sourcemap: true,
    outfile: "program.cjs",
    write: false,
  });
  const [map = "", code = ""] = outputFiles.map(({ text }) => text);
  const [own, nodes] = [new SourcePositions(JSON.parse(map)), new SourceMap(JSON.parse(map))];
  const places = code.split("\n").flatMap((text, line) => [...`${text} `].map((_, column) => [line, column] as const));
  const expected = places.map((place) => {
    const entry = nodes.findEntry(...place);
    if (!("originalSource" in entry)) return undefined;
    return { source: entry.originalSource, line: entry.originalLine, column: entry.originalColumn };
  });
  expect(new Set(expected.map((each) => each?.source)).size).toBeGreaterThan(2);
  expect(places.map((place) => own.find(...place))).toEqual(expected);
});

test("code whose mapping names no source has no position", () => {
  const map = new SourcePositions({ sources: ["a.ts"], mappings: "AACA;A;;AACA" });
  expect([0, 1, 2, 3].map((line) => map.find(line, 0)?.line)).toEqual([1, undefined, undefined, 2]);
});
