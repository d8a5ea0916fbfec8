import { expect, test } from "vitest";
import { parseS3Url, s3AccessFrom } from "./object-storage.ts";

test.each([
  ["s3://bucket", ""],
  ["s3://bucket/", ""],
  ["s3://bucket/a b/ä%20/", "a b/ä%20"],
])("%s has the key %j", (url, key) => {
  expect(parseS3Url(url)).toEqual({ bucket: "bucket", key });
});

test.each([
  "s3:/bucket/x",
  "s3://",
  "s3://Bucket/x",
  "s3://key:secret@bucket/x",
  "s3://host:9000/x",
  "s3://bucket//x",
  "s3://bucket/a/../x",
  "s3://bucket/x?region=a",
  "s3://bucket/x\n",
  `s3://bucket/${"x".repeat(900)}`,
])("%j is not an S3 URL", (url) => {
  expect(parseS3Url(url)).toBeUndefined();
});

const KEYS = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "hush" };

test("the more specific variable wins, and an empty one counts as unset", () => {
  const endpoints = { AWS_ENDPOINT_URL: "http://127.0.0.1:1", AWS_ENDPOINT_URL_S3: "http://[::1]:2/" };
  expect(s3AccessFrom({ ...KEYS, ...endpoints, AWS_REGION: "", AWS_DEFAULT_REGION: "auto" })).toEqual({
    key: "id",
    secret: "hush",
    region: "auto",
    endpoint: "http://[::1]:2",
  });
  expect(s3AccessFrom({ AWS_REGION: "auto", AWS_ACCESS_KEY_ID: "" })).toBeUndefined();
});

test.each([
  [{ AWS_ENDPOINT_URL: "http://127.0.0.1:1" }, "needs AWS_ACCESS_KEY_ID"],
  [{ ...KEYS, AWS_SECRET_ACCESS_KEY: "hush\n" }, "AWS_SECRET_ACCESS_KEY: expected printable"],
  [{ ...KEYS, AWS_ENDPOINT_URL: "https://id:hush@127.0.0.1" }, "AWS_ENDPOINT_URL: expected http"],
])("%j is refused without being quoted", (variables, message) => {
  expect(() => s3AccessFrom(variables)).toThrow(message);
  expect(() => s3AccessFrom(variables)).not.toThrow("hush");
});
