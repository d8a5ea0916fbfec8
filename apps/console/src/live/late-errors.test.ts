import { MutationObserver } from "@tanstack/react-query";
import { expect, test } from "vitest";
import { watchLateErrors } from "./late-errors.ts";
import { makeQueryClient } from "./query-client.ts";

const error = new Error("The disk is full.");

function openForm(mutationFn: () => Promise<void>) {
  const client = makeQueryClient();
  const reported: Error[] = [];
  watchLateErrors(client.getMutationCache(), (late) => reported.push(late));
  const form = new MutationObserver(client, { mutationFn });
  return { form, reported, close: form.subscribe(() => {}) };
}

test("reports an error that arrives after its form has closed", async () => {
  const { form, reported, close } = openForm(() => Promise.reject(error));
  const sending = form.mutate();
  close();
  await expect(sending).rejects.toBe(error);
  expect(reported).toEqual([error]);
});

test("reports the error of a change that is confirmed after its row has gone", async () => {
  const { form, reported, close } = openForm(() => Promise.reject(error));
  close();
  await expect(form.mutate()).rejects.toBe(error);
  expect(reported).toEqual([error]);
});

test("leaves the errors of an open form to it, also if it has sent again", async () => {
  const { form, reported, close } = openForm(() => Promise.reject(error));
  await Promise.allSettled([form.mutate(), form.mutate()]);
  close();
  expect(reported).toEqual([]);
});

test("reports nothing if the change succeeds", async () => {
  const { form, reported, close } = openForm(() => Promise.resolve());
  const sending = form.mutate();
  close();
  await sending;
  expect(reported).toEqual([]);
});
