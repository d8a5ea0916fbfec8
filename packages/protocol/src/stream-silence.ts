/** The timeout after which a follower of the masters' decision stream subscribes again. */
import type { StreamMessage } from "@redoubt/shared";

export const STREAM_SILENCE_MS = 300;
/** An idle primary announces that it is idle, then sends a heartbeat only once a second. */
const RESTING_SILENCE_MS = 1_200;

export const silenceAfter = ({ isResting }: StreamMessage): number =>
  isResting === true ? RESTING_SILENCE_MS : STREAM_SILENCE_MS;
