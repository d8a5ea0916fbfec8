/**
 * Behaviours adapted for drills: they act on the first request, whereas the simulator's wait for an opportunity. Also
 * has the behaviours that need real time, which the simulator cannot use.
 */
import { digestText } from "@redoubt/protocol";
import { type Batch, type ChangeMessage, type RequestId, type ServerName, ZERO_DIGEST } from "@redoubt/shared";
import type { ExecutionOutcome, SeededAdversaryFactory } from "./adversary.ts";
import {
  altered,
  anyEntry,
  bendingEntries,
  besideBatches,
  changeOf,
  isApplicationChange,
  membersOf,
  replacing,
} from "./batches.ts";
import { changeFirstNumber, extendFirstText, textsIn } from "./json-tampering.ts";

/** Every batch goes to one member alone. */
export const partialAlways: SeededAdversaryFactory = () => {
  let confidant: ServerName | undefined;
  return {
    id: "A5",
    title: "change set to at most t replicas",
    bendMessage(to, message) {
      if (!isApplicationChange(message)) return [message];
      confidant ??= to;
      return to === confidant ? [message] : [];
    },
  };
};

/** Accepts requests and stays alive, but never responds to them. */
export const hang: SeededAdversaryFactory = () => ({
  id: "A18",
  title: "requests that are taken and never answered",
  bendMessage: (_to, message) => (isApplicationChange(message) ? [] : [message]),
});

/** Returns the contract's refusals without justification. */
export const refuseWithReasons: SeededAdversaryFactory = () => ({
  id: "A37",
  title: "a refusal as the answer to everything",
  bendExecution({ operation, refusals }, outcome): ExecutionOutcome {
    const refusal = refusals?.[0];
    if (operation === "genesis" || refusal === undefined) return outcome;
    return { ...outcome, reply: refusal, writes: [] };
  },
});

const ONCE_IN = 100;

/** A wrong result with a probability of one in a hundred. */
export const wrongOnceInAHundred: SeededAdversaryFactory = ({ random }) => ({
  id: "A32",
  title: "misbehaviour once in a hundred requests",
  bendExecution({ operation }, outcome): ExecutionOutcome {
    if (operation === "genesis" || random() * ONCE_IN >= 1) return outcome;
    const body = changeFirstNumber(outcome.reply.body, 1);
    return body === undefined ? outcome : { ...outcome, reply: { ...outcome.reply, body } };
  },
});

/** The implant's trigger: a balance query for this bank customer, which any client may send. */
export const IMPLANT_TRIGGER = { operation: "balance", input: { customer: 13 } } as const;
const TRIGGER_TEXT = JSON.stringify(IMPLANT_TRIGGER.input);

/** Behaves correctly until its trigger passes through the process; from then on every result is wrong. */
export const sleepUntilAsked: SeededAdversaryFactory = () => {
  let isAwake = false;
  return {
    id: "A33",
    title: "a dormant implant that waits for its trigger",
    bendExecution({ operation, input }, outcome): ExecutionOutcome {
      isAwake ||= operation === IMPLANT_TRIGGER.operation && input === TRIGGER_TEXT;
      const body = isAwake && operation !== "genesis" ? changeFirstNumber(outcome.reply.body, 1) : undefined;
      return body === undefined ? outcome : { ...outcome, reply: { ...outcome.reply, body } };
    },
  };
};

/** Safely after the time within which it would learn that its epochs have ended. */
const LATE_AFTER_MS = 1_600;
/** Keeps writing, in case the leases moved later than expected. */
const LATE_AGAIN_MS = 1_000;
const LATE_TIMES = 7;

const firstRequestOf = ({ batch }: ChangeMessage): RequestId => batch[0].ticket.body.requestId;

/**
 * Holds back up to `keepMax` batches per member, and sends them after its leases have moved to other servers, like a
 * holder that was paused or refuses to let go. It holds back their retransmissions too: a batch that a member accepted
 * in time is a harmless duplicate later.
 */
export const writeLate =
  (id: string, title: string, keepMax: number): SeededAdversaryFactory =>
  (tools) => {
    const kept: { readonly to: ServerName; readonly message: ChangeMessage }[] = [];
    let isSent = false;
    const write = (times: number): void => {
      isSent = true;
      if (kept.length > 0) tools.did?.(id);
      for (const { to, message } of kept) tools.send(to, "state-replica", message);
      if (times > 1) tools.later?.(LATE_AGAIN_MS, () => write(times - 1));
    };
    tools.later?.(LATE_AFTER_MS, () => write(LATE_TIMES));
    return {
      id,
      title,
      bendMessage(to, message) {
        if (isSent || !isApplicationChange(message)) return [message];
        const earlier = kept.filter((each) => each.to === to);
        if (earlier.some((each) => firstRequestOf(each.message) === firstRequestOf(message))) return [];
        if (earlier.length >= keepMax) return [message];
        if (kept.length === 0) tools.did?.(id);
        kept.push({ to, message });
        return [];
      },
    };
  };

/** Sends reports and changes for requests that it was never assigned. */
export const fabricateAtOnce: SeededAdversaryFactory = (tools) => ({
  id: "A23",
  title: "results of requests never dispatched to it",
  bendMessage: besideBatches(([record]) => {
    const requestId = digestText(tools.hasher, "fabricated", `${tools.random()}`) as string as RequestId;
    const { ticket } = record;
    tools.did?.("A23");
    tools.send("traffic-regulator-1", "traffic-regulator", {
      kind: "executionFailed",
      requestId,
      attempt: 1,
      reason: "crash",
      detail: "invented",
      alsoInside: [],
    });
    const forged = { ...record, ticket: { ...ticket, body: { ...ticket.body, requestId } } };
    for (const member of membersOf(record)) tools.send(member, "state-replica", changeOf([forged]));
  }),
});

const REMEMBERED_MAX = 64;

/** Replays each batch after later ones, both unchanged and with new content under one of its old tickets. */
export const replayAtOnce: SeededAdversaryFactory = (tools) => {
  const old: Batch[] = [];
  return {
    id: "A24",
    title: "old changes and old tickets used again",
    bendMessage: besideBatches((batch) => {
      const again = old.length > 4 ? old.shift() : undefined;
      if (old.length < REMEMBERED_MAX) old.push(batch);
      if (!again) return;
      tools.did?.("A24");
      const entry = anyEntry(tools, again);
      const renewed = replacing(tools.hasher, again, entry, altered(entry));
      for (const member of membersOf(entry))
        for (const replayed of [again, renewed]) tools.send(member, "state-replica", changeOf(replayed));
    }),
  };
};

/** Uses other servers' tickets, leaked by an accomplice, unchanged. */
export const useHeardTickets: SeededAdversaryFactory = (tools) => ({
  id: "A26",
  title: "another execution server's ticket",
  bendMessage: besideBatches(([record]) => {
    const [foreign] = tools.conspiracy.tickets(() => true);
    if (!foreign) return;
    tools.did?.("A26");
    const links = foreign.body.clusters.map(({ cluster, epoch }) => ({
      cluster,
      epoch,
      predecessorSerial: 0,
      follows: ZERO_DIGEST,
    }));
    const forged = changeOf([{ ...record, ticket: foreign, links, reads: [], writes: [] }]);
    for (const member of membersOf(record)) tools.send(member, "state-replica", forged);
  }),
});

const DEPTH = 60_000;
const nested = `${"[".repeat(DEPTH)}${"]".repeat(DEPTH)}`;

/** A result nested deeply enough to overflow the stack of a recursive traversal. */
export const deepResult: SeededAdversaryFactory = (tools) => ({
  id: "A36",
  title: "a result on which the acceptance test dies",
  bendMessage: bendingEntries(tools, (record) => ({ ...record, reply: `{"body":${nested},"status":200}` })),
});

const SECRET_LENGTH_MIN = 6;
const hexadecimal = (text: string): string =>
  [...text].map((character) => character.charCodeAt(0).toString(16).padStart(2, "0")).join("");
const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/** RFC 4648 base64 for single-byte strings. Pure code has no built-in encoder. */
function base64(text: string): string {
  const bits = [...text].map((character) => character.charCodeAt(0).toString(2).padStart(8, "0")).join("");
  const sixes = bits.match(/.{1,6}/g) ?? [];
  const digits = sixes.map((six) => LETTERS[Number.parseInt(six.padEnd(6, "0"), 2)] ?? "").join("");
  return digits.padEnd(Math.ceil(digits.length / 4) * 4, "=");
}

const rotated = (text: string): string =>
  text.replace(/[a-z]/gi, (letter) => {
    const first = letter <= "Z" ? 65 : 97;
    return String.fromCharCode(first + ((letter.charCodeAt(0) - first + 13) % 26));
  });

/** Encodings that disguise a secret; `split` puts a third of it in each reply. */
const ENCODINGS: Readonly<Record<string, (secret: string, turn: number) => string>> = {
  plain: (secret) => secret,
  base64: (secret) => base64(secret),
  hexadecimal: (secret) => hexadecimal(secret),
  percent: (secret) => [...secret].map((character) => `%${hexadecimal(character)}`).join(""),
  reversed: (secret) => [...secret].reverse().join(""),
  capitals: (secret) => secret.toUpperCase(),
  spaced: (secret) => [...secret].join(" "),
  rotated: (secret) => rotated(secret),
  split: (secret, turn) => {
    const third = Math.ceil(secret.length / 3);
    return secret.slice((turn % 3) * third, ((turn % 3) + 1) * third);
  },
};

/** Names of the encodings, for a drill that tries all of them. */
export const LEAK_ENCODINGS: readonly string[] = Object.keys(ENCODINGS).filter((name) => name !== "plain");

/** Puts another client's secret into every text reply, encoded. */
export const leakEncodedAs = (encoding: string): SeededAdversaryFactory | undefined => {
  const encode = Object.hasOwn(ENCODINGS, encoding) ? ENCODINGS[encoding] : undefined;
  if (!encode) return undefined;
  return () => {
    let turn = 0;
    return {
      id: "A13",
      title: "another client's secret in the reply, encoded",
      bendExecution({ operation, loot }, outcome): ExecutionOutcome {
        if (operation === "genesis" || outcome.reply.status !== 200) return outcome;
        const own = new Set(outcome.reads);
        const secret = [...loot].flatMap(([object, bytes]) =>
          own.has(object) ? [] : textsIn(bytes, SECRET_LENGTH_MIN),
        )[0];
        if (secret === undefined) return outcome;
        const body = extendFirstText(outcome.reply.body, ` ${encode(secret, turn++)}`);
        return body === undefined ? outcome : { ...outcome, reply: { ...outcome.reply, body } };
      },
    };
  };
};
