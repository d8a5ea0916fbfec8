/**
 * Multi-Paxos, generic in its command type (docs/internals/protocol.md §8).
 *
 *   command ──▶ leader ──accept──▶ majority of acceptors ──▶ decided, in slot order
 *                 ▲ election after a leader timeout
 *
 * Input: commands, messages from other masters, and the time. Output: decided commands, messages, and votes that must
 * be durable before those messages are sent.
 */
export { createPaxos } from "./paxos.ts";
export type {
  Paxos,
  PaxosEffect,
} from "./paxos-types.ts";
