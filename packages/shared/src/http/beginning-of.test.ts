import { expect, test, vi } from "vitest";
import { beginningOf } from "./beginning-of.ts";

test("an answer without end is read to the limit, and let go", async () => {
  const letGo = vi.fn();
  const endless = new ReadableStream({
    pull: (controller) => controller.enqueue(Buffer.from("abc")),
    cancel: letGo,
  });
  expect(await beginningOf(new Response(endless), 7)).toBe("abcabca");
  expect(letGo).toHaveBeenCalledOnce();
});

test("what is shorter is read whole, and nothing is the empty text", async () => {
  expect(await beginningOf(new Response("short"), 7)).toBe("short");
  expect(await beginningOf(new Response(null), 7)).toBe("");
});
