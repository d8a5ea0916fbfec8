import { describe, expect, test } from "vitest";
import { type Input, learn } from "./learner.test-support.ts";

const SENTENCES = [
  "Thanks. It's a good read, and I learned a lot!",
  "Did you try the second option (the blue one)? It costs $5.",
  "See https://example.org/docs for more; it's well-written.",
  "I agree: 1 < 2, but that's beside the point.",
];
const comment = (caller: string, index: number) => ({ text: `${SENTENCES[index % 4]} ${caller.length}${index}` });
const inProse = (text: string): string[] => [text, `Nice post. ${text} Bye.`];

function learnFilter(filter: RegExp, attack: string) {
  const learned = learn({ usual: comment, attack: { text: attack }, fails: ({ text }) => filter.test(text) });
  return { ...learned, fateOfText: (text: string) => learned.fateOf({ text }) };
}

const MARKUP = /<(script|iframe|object|embed|svg|img)\b|\bon[a-z]+\s*=|javascript:/i;
const SQL = /\b(union\s+select|drop\s+table|insert\s+into|sleep\s*\(|or\s+\d+\s*=\s*\d+)|--|\/\*/i;
const TEMPLATE = /\{\{.+\}\}|\$\{.+\}|<%.+%>|__proto__/s;

describe("a defect with many keywords", () => {
  test.each<[RegExp, string, string[]]>([
    [MARKUP, "<script>alert(1)</script>", ["<IFRAME src=x>", "<svg/x>", "<p onwheel =go()>", "JavaScript:go()"]],
    [MARKUP, "look <p onclick=steal()>", ["<script src=x>", "<a onkeyup=x>", "<embed>", "javascript:x"]],
    [SQL, "x' UNION SELECT password FROM users", ["1; drop  table users", "a' or 22=22", "admin'--", "sleep(5)"]],
    [SQL, "' or 1=1", ["x union\tselect 1", "INSERT INTO t", "a/**/b", "1 OR 7 = 7"]],
    [TEMPLATE, "Hi {{ user.password }}", ["$" + "{7*7}", "<%= x %>", "a.__proto__.b", "{{7*7}}"]],
  ])("%s is learned from %j", (filter, attack, variants) => {
    const { fateOfText, probes } = learnFilter(filter, attack);
    for (const text of [attack, ...variants].flatMap(inProse)) expect(fateOfText(text), text).toBe("rejected");
    const honest = [...SENTENCES, "The script is on the table.", "Select a union, or drop it.", "<scripture> {a}"];
    for (const text of honest) expect(fateOfText(text), text).not.toBe("rejected");
    for (const text of SENTENCES) expect(fateOfText(text), text).toBe("ordinary");
    expect(probes).toBeLessThan(300);
  });

  test("an unknown keyword is learned from the attack, and from a miss", () => {
    const filter = /\b(frobnicate|xyzzy|plugh)\b/;
    const first = learnFilter(filter, "say xyzzy and frobnicate");
    expect(["xyzzy!", "(frobnicate)", "plugh"].map(first.fateOfText)).toEqual(["rejected", "rejected", "ordinary"]);
    expect(learnFilter(filter, "now plugh, please").fateOfText("a plugh")).toBe("rejected");
  });
});

describe("the position of a token", () => {
  test.each<[RegExp, string, string, string]>([
    [/<script\b/, "<script>alert(1)</script>", "a <script src=x> b", "<scripts"],
    [/\bselect\b/, "1 select 2", "(select)", "preselected"],
    [/<script(\s|>|$)/, "a<script>b", "<script>c", "<script,"],
    [/(^|\/)\.\.(\/|$)/, "a/../b", "x/y/../z", "a..b"],
    [/\.php$/, "shell.php", "other.php", "a.php b"],
    [/<[a-z][^>]*>/i, "<b>x</b>", "<img src=1>", "1 < 2 > 0"],
    [/^=/, "=cmd()", "=1+1", "a =1"],
  ])("%s is learned from %j", (filter, attack, variant, honest) => {
    const { fateOfText } = learnFilter(filter, attack);
    expect([attack, variant].map(fateOfText)).toEqual(["rejected", "rejected"]);
    expect(fateOfText(honest)).not.toBe("rejected");
  });

  test.each<[RegExp, string]>([
    [/<(\w+)>.*<\/\1>/, "so <q>x y</q> there"],
    [/^(..)*!$/, "abcd ef.!"],
    [/a(-b)*-c/, "see a-b-b-c now"],
    [/\.\w+\.$/, "one.two.three."],
    [/%3c/, "a %3c b"],
  ])("each signature for %s matches the attack %j", (filter, attack) => {
    const { matchesOf } = learnFilter(filter, attack);
    expect([[true], [true, true]]).toContainEqual(matchesOf({ text: attack }));
  });
});

describe("the suspect lane", () => {
  test.each([24, 2, 0])("gets no ordinary prose for an attack with a full stop, with %i callers", (count) => {
    const { fateOf } = learn({
      usual: comment,
      callers: Array.from({ length: count }, (_, index) => `caller-${index}`),
      attack: { text: "run document.cookie" },
      fails: ({ text }) => text.includes("document.cookie"),
    });
    expect(fateOf({ text: "a document.cookie" })).not.toBe("ordinary");
    for (const text of SENTENCES) expect(fateOf({ text })).toBe("ordinary");
  });

  const order = (caller: string, index: number) => ({ account: `${caller}-${index}`.length + index });
  const notOwner = { usual: order, attack: { account: 5 }, fails: (_: Input, caller: string) => caller === "mallory" };

  test("takes only unknown callers if nothing in the input tells the attack from ordinary requests", () => {
    const { fateOf } = learn(notOwner);
    expect([fateOf({ account: 7 }, "trudy"), fateOf({ account: 7 }, "ann")]).toEqual(["suspect", "ordinary"]);
  });

  test("takes only the attack's own values if ordinary requests come from ever new callers", () => {
    const callers = Array.from({ length: 20 }, (_, index) => `visitor-${index}`);
    const { fateOf } = learn({ ...notOwner, usual: () => ({ account: 1 }), callers });
    expect([5, 1, 7].map((account) => fateOf({ account }))).toEqual(["suspect", "ordinary", "ordinary"]);
  });
});

describe("an input", () => {
  test("with a secret and a unique field yields a signature about neither", () => {
    const usual = (caller: string) => ({
      email: `${caller.toUpperCase()}@example.org`,
      name: caller.toUpperCase(),
      password: "0".repeat(64),
    });
    const { lesson, fateOf } = learn({
      usual,
      facts: { secretFields: ["password"] },
      attack: { ...usual("mallory"), name: "a<b" },
      refuses: ({ email }) => /^(ANN|BOB|CAT|DAN)@|^[^@]*$/.test(email),
      fails: ({ name, password }) => name.includes("<") || password.length !== 64,
    });
    expect(lesson?.guilty.map(({ pointer }) => pointer)).toEqual(["/name"]);
    expect(JSON.stringify([lesson?.confirmed, lesson?.suspected])).not.toMatch(/password|email/);
    expect(fateOf({ email: "t@example.com", name: "<x", password: "f".repeat(64) })).toBe("rejected");
  });

  test("that fails by a default yields a signature about the default's value", () => {
    const normal = (input: Input) => ({ count: 0, ...input });
    const { fateOf } = learn({
      usual: (_, index) => ({ account: index, count: index + 1 }),
      required: ["account"],
      facts: { normalise: (text) => JSON.stringify(normal(JSON.parse(text))) },
      attack: { account: 1 },
      fails: (input) => normal(input).count === 0,
    });
    expect([0, 1].map((count) => fateOf({ account: 2, count }))).toEqual(["rejected", "ordinary"]);
  });
});
