import { mailHtml, sendToMessenger } from "@redoubt/delivery";
import { expect, onTestFinished, test } from "vitest";
import { openHttpReceiver } from "../../../../../../tooling/test/http-receiver.ts";
import type { AlertContent } from "./alert-deliverer.ts";
import { layoutOf } from "./alert-layout.ts";

const CONSOLE = "https://console.example.org";
const HOSTILE = '<a href="https://evil.example">x</a> <!channel> *bold* &amp;';
const incident = (stage: string, path: string) => ({ incident: { id: "7", stage, path } });

function layoutFor(more: object, sentence = `Held: ${HOSTILE}`) {
  const text = `${sentence}\nReview it.\n\nhttps://evil.example/\nAcknowledge: ${CONSOLE}/incidents/7\ncluster: one\n`;
  const content = { purpose: "event", subject: "[critical] Held", text, ...more } as AlertContent;
  return layoutOf(content, text, "one", CONSOLE);
}

test.each([
  [incident("opened", "/quarantine?check=a&state=new"), "/quarantine?check=a&state=new", ["/incidents/7"]],
  [incident("worse", "/incidents/7"), "/incidents/7", []],
  [incident("over", "/quarantine/ab12"), "/incidents/7", []],
  [{ event: { kind: "node.state", node: "node-2" } }, "/nodes/node-2", []],
  [{ direct: { id: "1" } }, "/nodes#resources", []],
  [{ purpose: "verification" }, "/alerts", []],
])("%j has a button to %s, and a request's text adds no link or markup", (content, page, others) => {
  const html = mailHtml(layoutFor(content));
  const links = [...html.matchAll(/<a href="([^"]*)"/g)].map(([, url]) => url?.replaceAll("&amp;", "&"));
  expect(links).toEqual([page, ...others].map((path) => CONSOLE + path));
  expect(html).toContain("Held: &lt;a href=&quot;https://evil.example&quot;&gt;x&lt;/a&gt; &lt;!channel&gt;");
  expect(html).toContain(">Review it.</p>");
});

interface Block {
  readonly type: string;
  readonly text?: { readonly type: string; readonly text: string };
}

async function postedToSlack(sentence: string, isRefused = false) {
  const posted: { text: string; blocks?: Block[] }[] = [];
  const receiver = await openHttpReceiver(({ body }) => {
    posted.push(JSON.parse(body));
    return isRefused && body.includes('"blocks"') ? [400, "invalid_blocks"] : 200;
  });
  onTestFinished(() => receiver.close());
  const layout = layoutFor(incident("opened", "/quarantine/ab12"), sentence);
  const outcome = await sendToMessenger("slack", receiver.url, { id: "1", subject: sentence, text: "", layout });
  expect(outcome.kind).toBe("sent");
  return posted;
}

test("Slack gets blocks of plain text with a link instead of a button, and the text for notifications", async () => {
  const [message] = await postedToSlack("Held: <!channel> *bold*");
  expect(message).toMatchObject({
    text: "Held: &lt;!channel&gt; *bold*",
    blocks: [
      { type: "header", text: { type: "plain_text", text: "[critical] Held: &lt;!channel&gt; *bold*", emoji: false } },
      { type: "section", text: { type: "plain_text", text: "Review it." } },
      { type: "section", text: { type: "mrkdwn", text: `<${CONSOLE}/quarantine/ab12|Review in the console>` } },
      { type: "context", elements: [{ type: "plain_text" }, { text: `<${CONSOLE}/incidents/7|Acknowledge>` }] },
    ],
  });
});

test("long text stays within Slack's limits, and refused blocks do not lose the alert", async () => {
  const [first, second] = await postedToSlack("<".repeat(5_000), true);
  const [title] = first?.blocks ?? [];
  expect([title?.type, title?.text?.text.slice(-5), Number(title?.text?.text.length) <= 3_000]).toEqual([
    "section",
    "&lt;…",
    true,
  ]);
  expect(second).toEqual({ text: first?.text });
});
