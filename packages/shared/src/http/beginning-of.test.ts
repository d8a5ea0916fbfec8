import { expect, test, vi } from "vitest";
import { beginningOf } from "./beginning-of.ts";

test("an endless response is read to the limit, then cancelled", async () => {
  const letGo = vi.fn();
  const endless = new ReadableStream({
    pull: (controller) => controller.enqueue(Buffer.from("abc")),
    cancel: letGo,
  });
  expect(await beginningOf(new Response(endless), 7)).toBe("abcabca");
  expect(letGo).toHaveBeenCalledOnce();
});

test("a shorter body is read completely, and a missing one is the empty string", async () => {
  expect(await beginningOf(new Response("short"), 7)).toBe("short");
  expect(await beginningOf(new Response(null), 7)).toBe("");
});
