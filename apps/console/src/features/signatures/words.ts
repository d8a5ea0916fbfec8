import type { Answers } from "@/live/types";
import type { Tone } from "@/ui/tone";

export type Overview = Answers["signatures"]["overview"];
export type Signature = Overview["signatures"][number];
export type Pausable = Overview["paused"][number]["what"];

export const modes: Record<Signature["mode"], { title: string; tone: Tone; effect: string }> = {
  enforce: { title: "Enforce", tone: "good", effect: "Matching requests are rejected. Nobody is blocked." },
  suspect: {
    title: "Suspect lane",
    tone: "accent",
    effect: "Matching requests run alone, and are rejected only if they fail. Nobody is blocked.",
  },
  count: { title: "Count only", tone: "idle", effect: "Matching requests are counted and run as usual." },
  off: { title: "Off", tone: "idle", effect: "The signature is kept until it expires, but not evaluated." },
};

export const pausables: Record<Pausable, { name: string; paused: string; resumed: string }> = {
  learning: {
    name: "learning",
    paused: "Attacks are still quarantined, but yield no new signatures. Existing signatures keep their mode.",
    resumed: "New attacks yield signatures again. Those from the pause are learned from only if you confirm them.",
  },
  blocking: {
    name: "automatic blocking",
    paused: "Attacks are still rejected, but their senders are not blocked. Existing blocks stay.",
    resumed: "The senders of new attacks are blocked again.",
  },
};
