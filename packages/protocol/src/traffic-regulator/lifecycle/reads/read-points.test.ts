import type { Digest } from "@redoubt/shared";
import { expect, test } from "vitest";
import type { Domain } from "../../leases/index.ts";
import { ReadPoints } from "./read-points.ts";

const [head, first, second, third] = ["head", "first", "second", "third"] as [Digest, Digest, Digest, Digest];
const domain = { epoch: 1 } as Domain;

test("the read point is the newest released batch, also while older ones are verified", () => {
  const points = new ReadPoints();
  expect(points.of(domain, head)).toBe(head);
  points.released(domain, first, head);
  points.released(domain, second, first);
  expect(points.of(domain, head)).toBe(second);
  points.verified(domain, first);
  expect(points.of(domain, first)).toBe(second);
  expect(points.of({ epoch: 2 } as Domain, first)).toBe(first);
});

test("a batch that was released ahead of the stream leaves no read point until the stream reaches it", () => {
  const points = new ReadPoints();
  points.released(domain, second, first);
  points.released(domain, third, second);
  expect(points.of(domain, head)).toBeUndefined();
  points.verified(domain, first);
  expect(points.of(domain, first)).toBe(third);
});
