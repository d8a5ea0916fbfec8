import { expect, test } from "vitest";
import { withCookiesFor } from "./secure-cookies.ts";

const answer = () => {
  const response = new Response("in");
  response.headers.append("set-cookie", "session=1; HttpOnly; SameSite=Lax");
  response.headers.append("set-cookie", "other=2; Secure");
  return response;
};
const request = (headers: Record<string, string>) => new Request("http://127.0.0.1:7401/", { headers });

test("cookies set over https are marked Secure", () => {
  const cookies = withCookiesFor(request({ "x-forwarded-proto": "https" }), answer()).headers.getSetCookie();
  expect(cookies).toEqual(["session=1; HttpOnly; SameSite=Lax; Secure", "other=2; Secure"]);
});

test("cookies set over local http are unchanged, so that login works there", () => {
  const cookies = withCookiesFor(request({ origin: "http://127.0.0.1:7401" }), answer()).headers.getSetCookie();
  expect(cookies).toEqual(answer().headers.getSetCookie());
});
