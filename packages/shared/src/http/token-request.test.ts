import { expect, test } from "vitest";
import { requestToken } from "./token-request.ts";

const client = { clientId: "1-a.apps.example.org", secret: "GO-x_y+z" };
const ENCODED = "basic 1-a.apps.example.org:GO-x_y%2Bz";
const RAW = "basic 1-a.apps.example.org:GO-x_y+z";
const POST = "code=1&client_id=1-a.apps.example.org&client_secret=GO-x_y%2Bz";

test.each([
  [undefined, ENCODED, [ENCODED]],
  [["client_secret_post"], POST, [POST]],
  [["client_secret_post", "client_secret_basic"], POST, [POST]],
  [["private_key_jwt", "client_secret_basic"], RAW, [ENCODED, RAW]],
  [["client_secret_basic", "client_secret_post"], POST, [ENCODED, RAW, POST]],
  [["client_secret_post"], ENCODED, [POST]],
])("a provider that advertises %j and accepts %s gets %j", async (methods, accepted, expected) => {
  const sent: string[] = [];
  const { status } = await requestToken({ client, methods, grant: "code=1" }, async ({ authorization }, body) => {
    sent.push(authorization ? `basic ${Buffer.from(authorization.slice("Basic ".length), "base64")}` : body);
    return sent.at(-1) === accepted ? { status: 200, text: "{}" } : { status: 400, text: '{"error":"invalid_client"}' };
  });
  expect(sent).toEqual(expected);
  expect(status).toBe(expected.includes(accepted) ? 200 : 400);
});

test("a provider that takes no client secret is reported with what it supports", async () => {
  const asked = requestToken({ client, methods: ["private_key_jwt"], grant: "" }, async () => ({
    status: 200,
    text: "",
  }));
  await expect(asked).rejects.toThrow("only private_key_jwt");
});
