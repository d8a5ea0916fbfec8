import { expect, test } from "vitest";
import { layOut, NODE } from "./graph-layout";

const request = (requestId: string, ...causes: string[]) => ({
  requestId,
  dependsOn: causes.map((cause) => ({ requestId: cause, object: "account/1" })),
});

test("every edge points to the right, no two requests overlap, and all are inside the drawing", () => {
  const requests = [
    request("a"),
    request("b"),
    request("c", "a"),
    request("d", "a", "c", "c"),
    request("e", "unlisted"),
  ];
  const { nodes, edges, width, height } = layOut(requests);
  const xOf = (id: string): number => nodes.find((node) => node.request.requestId === id)?.x ?? Number.NaN;
  expect(edges.map(({ from, to }) => from + to)).toEqual(["ac", "ad", "cd"]);
  for (const { from, to } of edges) expect(xOf(from) + NODE.width).toBeLessThan(xOf(to));
  expect(new Set(nodes.map(({ x, y }) => `${x} ${y}`)).size).toBe(requests.length);
  expect(Math.max(...nodes.map(({ x }) => x + NODE.width))).toBe(width);
  expect(Math.max(...nodes.map(({ y }) => y + NODE.height))).toBe(height);
});
