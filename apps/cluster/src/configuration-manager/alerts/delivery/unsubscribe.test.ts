import { expect, test } from "vitest";
import { unsubscribeHeaders } from "./unsubscribe.ts";

test.each([
  ["https://console.example.org/unsubscribe", ["list-unsubscribe", "list-unsubscribe-post"]],
  ["http://127.0.0.1:7401/unsubscribe", ["list-unsubscribe"]],
])("a mail with the link %s has the headers %j", (url, names) => {
  expect(Object.keys(unsubscribeHeaders(url))).toEqual(names);
});
