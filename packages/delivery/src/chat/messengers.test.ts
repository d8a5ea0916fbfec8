import { describe, expect, test } from "vitest";
import { openHttpReceiver } from "../../../../tooling/test/http-receiver.ts";
import { addressProblem, MESSENGERS, type Messenger, messengerRequest } from "./messengers.ts";
import { sendToMessenger } from "./send-to-messenger.ts";

const LINK = "http://127.0.0.1:7401/quarantine/ab12";
const alert = (subject: string, details = "client: shop") => ({
  id: "delivery-1",
  subject: `[critical] ${subject}`,
  text: `${subject}\n\n${details}\n\n${LINK}\n`,
});
const ADDRESS: Readonly<Record<Messenger, string>> = {
  slack: "https://hooks.slack.com/services/T0/B0/secret",
  mattermost: "https://chat.example.org/hooks/secret",
  discord: "https://discord.com/api/webhooks/1/secret",
  teams: "https://example.org/workflows/secret?sig=1",
  telegram: "https://api.telegram.org/bot123:ABC-def/sendMessage?chat_id=-1009",
  matrix: "https://matrix.example.org/#/!room:example.org?syt_abc",
};
const requestOf = (messenger: Messenger, subject: string, details?: string) =>
  messengerRequest(messenger, ADDRESS[messenger], alert(subject, details));

describe("an alert", () => {
  test("has the format that each messenger expects", () => {
    const text = `[critical] Request quarantined\n${LINK}\nclient: shop`;
    expect(requestOf("slack", "Request quarantined").body).toEqual({ text });
    expect(requestOf("mattermost", "Request quarantined").body).toEqual({ text: text.replace(/[[\]]/g, "\\$&") });
    expect(requestOf("discord", "Request quarantined").body).toEqual({
      content: text.replace(/[[\]]/g, "\\$&"),
      allowed_mentions: { parse: [] },
    });
    expect(requestOf("telegram", "Request quarantined").body).toMatchObject({ text });
    expect(requestOf("teams", "Request quarantined").body).toMatchObject({
      type: "message",
      attachments: [{ content: { type: "AdaptiveCard", actions: [{ type: "Action.OpenUrl", url: LINK }] } }],
    });
  });

  test("appears once in a Matrix room, however often it is sent", () => {
    expect(requestOf("matrix", "Request quarantined")).toMatchObject({
      url: "https://matrix.example.org/_matrix/client/v3/rooms/!room%3Aexample.org/send/m.room.message/delivery-1",
      method: "PUT",
      headers: { authorization: "Bearer syt_abc" },
      body: { msgtype: "m.text", "m.mentions": {} },
    });
  });

  test.each(["discord", "mattermost"] as const)("keeps its links intact on %s", (messenger) => {
    const line = "Acknowledge: https://my-console.example.org/a_b/incidents/7";
    expect(JSON.stringify(requestOf(messenger, "Down", line).body)).toContain(line);
  });

  test("asks Discord to confirm that the message was saved, in the version whose pauses count seconds", () => {
    const urlOf = (address: string) => messengerRequest("discord", address, alert("Down")).url;
    const versioned = "https://discord.com/api/v10/webhooks/1/secret";
    expect(urlOf(ADDRESS.discord)).toBe(`${versioned}?wait=true`);
    expect(urlOf(versioned.replace("v10", "v6"))).toBe(`${versioned}?wait=true`);
    expect(urlOf(`${ADDRESS.discord}/slack?thread_id=7&wait=false`)).toBe(`${versioned}?thread_id=7&wait=true`);
  });

  test.each([
    ["teams", 200, "1", "sent"],
    [
      "teams",
      200,
      "Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 429",
      "retry",
    ],
    ["slack", 200, '{"ok":false,"error":"channel_not_found"}', "retry"],
    ["telegram", 400, '{"ok":false,"description":"Bad Request: chat not found"}', "failed"],
  ] as const)("that %s answers with %i %s is %s", async (messenger, status, body, kind) => {
    const receiver = await openHttpReceiver(() => [status, body]);
    const outcome = await sendToMessenger(messenger, receiver.url, alert("Down"));
    await receiver.close();
    expect(outcome).toMatchObject({ kind, reply: expect.stringContaining(kind === "sent" ? "200 OK" : body) });
  });

  test("lets no name in it trigger mentions or markup", () => {
    const hostile = "<!channel> @all **bold** [x](http://evil.example) `code`";
    const textOf = (messenger: Messenger) => JSON.stringify(requestOf(messenger, hostile).body);
    expect(textOf("slack")).toContain("&lt;!channel&gt;");
    expect(textOf("mattermost")).not.toMatch(/@all|[^\\]\*\*|[^\\]\[x/);
    expect(JSON.parse(textOf("discord")).content).toContain("\\*\\*bold\\*\\* \\[x\\]\\(");
  });

  test.each(MESSENGERS)("of any length fits the limit of %s and keeps its link", (messenger) => {
    const limits = { slack: 4_000, mattermost: 16_383, discord: 2_000, teams: 28_000, telegram: 4_096, matrix: 60_000 };
    for (const [subject, details] of [
      ["<&*".repeat(20_000), "client: shop"],
      ["Short", "field: value\n".repeat(5_000)],
    ]) {
      const { body } = requestOf(messenger, subject as string, details);
      const { text, content, body: matrixText } = body as Record<string, string>;
      const said = text ?? content ?? matrixText ?? JSON.stringify(body);
      expect(said.length).toBeLessThanOrEqual(limits[messenger]);
      expect(said).toContain(LINK);
    }
  });
});

describe("an address", () => {
  test("that is invalid for its messenger is refused with the expected form", () => {
    for (const messenger of MESSENGERS) expect(addressProblem(messenger, ADDRESS[messenger])).toBeUndefined();
    expect(addressProblem("telegram", "https://api.telegram.org/bot123")).toContain("sendMessage?chat_id=CHAT");
    expect(addressProblem("matrix", "https://matrix.example.org/")).toContain("ROOM?TOKEN");
  });

  test.each([
    [
      "telegram",
      "https://tg.example.org/api/bot1:A/sendmessage?message_thread_id=7&chat_id=%40ops&parse_mode=HTML",
      "https://tg.example.org/api/bot1:A/sendmessage?message_thread_id=7&chat_id=%40ops",
    ],
    [
      "matrix",
      "https://example.org/matrix/#/room/%21room%3Aexample.org?access_token=a+b/c",
      "https://example.org/matrix/_matrix/client/v3/rooms/!room%3Aexample.org/send/m.room.message/delivery-1",
    ],
  ] as const)("of %s may be %s", (messenger, address, url) => {
    expect(addressProblem(messenger, address)).toBeUndefined();
    expect(messengerRequest(messenger, address, alert("Down")).url).toBe(url);
  });
});
