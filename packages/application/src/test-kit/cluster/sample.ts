/** Draws values from an arbitrary at once. `fc.sample` returns a promise, and generators such as `requestsOf` are synchronous. */
import * as fc from "fast-check";
import { xorshift128plus } from "pure-rand/generator/xorshift128plus";

export function sample<Value>(arbitrary: fc.Arbitrary<Value>, seed: number, count: number): Value[] {
  const generator = xorshift128plus(seed);
  return Array.from({ length: count }, (_, index) => {
    generator.jump();
    // As in a property, one value in this many is an edge case.
    const bias = 2 + Math.floor(Math.log10(index + 1));
    return arbitrary.generate(new fc.Random(generator), bias).value;
  });
}
