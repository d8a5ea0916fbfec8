import { expect, it } from "vitest";
import { mappingsIn, partsOf } from "./memory-image.ts";

const PAGE = 4_096;

it("selects the readable mappings of a process, except the kernel's", () => {
  const maps = `00400000-00402000 r-xp 00000000 08:01 42   /usr/bin/node
00600000-00601000 ---p 00000000 00:00 0
7f0000000000-7f0000003000 rw-p 00000000 00:00 0    [heap]
7f0000010000-7f0000011000 rwxp 00000000 00:01 77   /memfd:code (deleted)
7ffe00000000-7ffe00001000 r--p 00000000 00:00 0    [vvar]
`;
  expect(mappingsIn(maps)).toEqual([
    { from: 0x400000, to: 0x402000, access: 5, hasFile: true },
    { from: 0x7f0000000000, to: 0x7f0000003000, access: 6, hasFile: false },
    { from: 0x7f0000010000, to: 0x7f0000011000, access: 7, hasFile: false },
  ]);
});

it("omits untouched pages and pages identical to their file", () => {
  // Present; present and as in its file; never touched; swapped out.
  const flags = [0x80, 0xa0, 0, 0x40, 0, 0, 0x80];
  const entries = Buffer.concat(flags.map((flag) => Buffer.from([0, 0, 0, 0, 0, 0, 0, flag])));
  const mapping = { from: 0, to: flags.length * PAGE, access: 6 };
  const pages = (hasFile: boolean, gap: number) =>
    partsOf({ ...mapping, hasFile }, entries, gap).map(({ from, to }) => [from / PAGE, to / PAGE]);
  expect(pages(false, 0)).toEqual([
    [0, 2],
    [3, 4],
    [6, 7],
  ]);
  expect(pages(true, 0)).toEqual([
    [0, 1],
    [3, 4],
    [6, 7],
  ]);
  expect(pages(true, 2)).toEqual([[0, 7]]);
});
