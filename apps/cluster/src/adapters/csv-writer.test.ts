import { escapeCell, unescapeCell } from "@redoubt/shared";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { csvLines, EXPLICIT_NULL, spreadsheetLines } from "./csv-writer.ts";

test("writes each kind of value", () => {
  const row = ["a", "", null, undefined, EXPLICIT_NULL, "\\N", -1.5, true, false, { a: "b" }, ["=1"]];
  expect(csvLines([row])).toBe(`a,"",,,\\N,'\\N,-1.5,true,false,"{""a"":""b""}","[""=1""]"\r\n`);
});

test.each(["a,b", "a;b", "a\tb", "a\nb", "a\rb", " a", "a "])("quotes %j", (text) => {
  expect(csvLines([[text, 1]])).toBe(`"${text}",1\r\n`);
});

test.each(["=1", "+1", "-1", "@SUM(A1)", "\t1", "\r1", " =1", "\n=1", "＝1"])("keeps %j as text", (text) => {
  expect(csvLines([[text]], { quotesAllText: true })).toBe(`"'${text}"\r\n`);
});

test("escaping can be undone", async () => {
  const text = fc.string({ unit: fc.constantFrom("'", "=", " ", "\t", "a", "\\N", "-") });
  await fc.assert(fc.property(text, (each) => unescapeCell(escapeCell(each)) === each));
});

test("protects what a spreadsheet would change", () => {
  const row = ["Sofa", "", null, "007", "Mar 1", "true", "'a", "=1", 1.375, -2.5, 1772615700000];
  expect(spreadsheetLines([row], "comma")).toBe("Sofa;';;'007;'Mar 1;'true;''a;'=1;1,3750;-2,5;'1772615700000\r\n");
});
