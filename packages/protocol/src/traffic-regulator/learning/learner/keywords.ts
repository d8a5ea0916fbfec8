/**
 * Well-known tokens of injection attacks. A defect that one of them triggers is often triggered by others too. They are
 * only proposals: a signature gets those that fail in a probe.
 */
import type { TextPart } from "@redoubt/shared";

/** A literal, or a sequence of literals and classes, each class with a sample of itself. */
export type Token = string | readonly (string | { readonly part: TextPart; readonly sample: string })[];

const BLANKS = { part: { characters: "blank", min: 1 }, sample: " \t" } as const;
const OPTIONAL_BLANKS = { part: { characters: "blank", min: 0 }, sample: " " } as const;
const LETTERS = { part: { characters: "letter", min: 1 }, sample: "qzxk" } as const;
const DIGITS = { part: { characters: "digit", min: 1 }, sample: "73" } as const;
const ANYTHING = { part: { characters: "any", min: 1 }, sample: "k, 4.B-" } as const;

const list = (text: string): string[] => text.trim().split(/\s+/);
/** Each with any blanks between its words, and then with exactly one. */
const phrases = (text: string): Token[] =>
  text.split(", ").flatMap((phrase) => [phrase.split(/( )/).map((word) => (word === " " ? BLANKS : word)), phrase]);

const TAGS = list(`script img svg iframe object embed a b i u em strong style link meta base form input body video
  audio math details marquee frame applet`);
const EVENTS = list(`onerror onload onclick onmouseover onfocus onblur onchange oninput onsubmit ontoggle onkeydown
  onmouseenter onanimationstart`);
const SCHEMES = list("javascript vbscript data file gopher dict ftp ldap");
const SCRIPT_CALLS = list("alert eval prompt confirm expression fetch require exec system");
const SQL_WORDS = list(`select union insert update delete drop alter create truncate exec execute declare grant having
  sleep benchmark waitfor pg_sleep load_file information_schema xp_cmdshell`);
const SQL_CALLS = list("sleep benchmark pg_sleep load_file char concat extractvalue");
const COMMANDS = list("cat ls id whoami uname curl wget nc sh bash ping echo");
const INTERNALS = list(`__proto__ constructor prototype process require global __class__ __globals__ __import__
  __builtins__ __subclasses__ __mro__ config self`);
const BRACKETS = [
  ...list("{{,}} <%,%> {%,%} <?,?> [[,]] $(,) `,`").map((pair) => pair.split(",")),
  ...list("$ # * @ %").map((mark) => [`${mark}{`, "}"]),
];

/** Words that can take each other's place. */
const WORD_LISTS = [TAGS, EVENTS, SCHEMES, SCRIPT_CALLS, SQL_WORDS, COMMANDS, INTERNALS];

/** Candidates for the place of a word, which follows the text `before`. */
export const wordsLike = (word: string, before: string | undefined): string[] =>
  before === "<" ? TAGS : WORD_LISTS.filter((words) => words !== TAGS && words.includes(word.toLowerCase())).flat();

interface Family {
  /** Matches attacks of this family. */
  readonly sign: RegExp;
  /** Broader tokens come before those that they cover. */
  readonly tokens: readonly Token[];
}

const FAMILIES: readonly Family[] = [
  {
    sign: /<\/?[a-z]|\bon[a-z]+\s*=|script:|\b(?:alert|eval|document)\b/i,
    tokens: [
      ...TAGS.map((tag) => `<${tag}`),
      ["on", LETTERS, OPTIONAL_BLANKS, "="],
      ["on", LETTERS, "="],
      ...EVENTS.flatMap((event) => [event, `${event}=`]),
      ...SCHEMES.map((scheme) => `${scheme}:`),
      ...SCRIPT_CALLS.map((name) => `${name}(`),
      ...list("</script data:text/html srcdoc formaction document.cookie document.write window.location innerHTML"),
      ...TAGS.slice(0, 6).map((tag) => [`<${tag}`, BLANKS, LETTERS, ">"]),
      ...TAGS.slice(0, 6).map((tag) => `<${tag}>`),
    ],
  },
  {
    sign: new RegExp(`'|--|/\\*|\\b(?:or|${SQL_WORDS.join("|")})\\b`, "i"),
    tokens: [
      ...SQL_WORDS,
      ...list("-- /* */ @@ '; '-- '#"),
      ...list("drop delete insert update exec select").flatMap((word) => [`; ${word}`, `;${word}`]),
      ...SQL_CALLS.map((name) => `${name}(`),
      ...["or", "and"].flatMap((word) => [
        ["'", OPTIONAL_BLANKS, word, BLANKS],
        [word, BLANKS, DIGITS, OPTIONAL_BLANKS, "=", OPTIONAL_BLANKS, DIGITS],
        `${word} 1=1`,
      ]),
      ...phrases("union select, union all select, drop table, insert into, delete from, order by, waitfor delay"),
      ["select", BLANKS, ANYTHING, BLANKS, "from"],
      ["update", BLANKS, LETTERS, BLANKS, "set"],
    ],
  },
  {
    sign: /[{[]{2}|[$#*@%]\{|<[%?]|\{%|__\w+__|\bconstructor\b/,
    tokens: [
      ...BRACKETS.map(([open = ""]) => open),
      ...BRACKETS.flatMap(([open = "", close = ""]) => [[open, ANYTHING, close], close]),
      ...INTERNALS,
      "${jndi:",
    ],
  },
  {
    sign: /[;|`]|&&|\$\(|\.\.[/\\]|\/etc\//,
    tokens: [
      ...list("; | & && || ` $( ../ ..\\ /etc/passwd /etc/ /proc/ /bin/ %00"),
      ...["", "; ", ";", "| ", "|", "`"].flatMap((before) => COMMANDS.map((command) => before + command)),
    ],
  },
];

/** The tokens of every family that the attack resembles. */
export const tokensLike = (attack: string): Token[] =>
  FAMILIES.flatMap(({ sign, tokens }) => (sign.test(attack) ? tokens : []));
