import { expect, test } from "vitest";
import { MASK } from "./quarantine-payload.ts";
import { markGuiltyFields } from "./reduced-attack.ts";

const reducedInput = '{"a/b":-3,"holder":{"name":"Ada"},"lines":[{"a/b":1,"metadata":{"__proto__":{}}}],"tags":[]}';

function mark(pointers: string[], confidential: string[] = []) {
  const guilty = pointers.map((pointer) => ({ pointer, reason: `because of ${pointer}` }));
  const { segments } = markGuiltyFields({ reducedInput, guilty }, new Set(confidential));
  return { text: segments.map(({ text }) => text).join(""), marked: segments.filter(({ why }) => why !== null) };
}

test("marks exactly the guilty fields of the indented input", () => {
  const { text, marked } = mark(["/a~1b", "/lines/0/metadata/__proto__", "/absent"]);
  expect(text).toBe(JSON.stringify(JSON.parse(reducedInput), null, 2));
  expect(marked).toEqual([
    { text: '"a/b": -3', why: "because of /a~1b" },
    { text: '"__proto__": {}', why: "because of /lines/0/metadata/__proto__" },
  ]);
});

test("a guilty value inside a confidential field is marked, but not shown", () => {
  const { text, marked } = mark(["/holder/name"], ["holder"]);
  expect(text).not.toContain("Ada");
  expect(marked).toEqual([{ text: `"holder": "${MASK}"`, why: "masked" }]);
});
