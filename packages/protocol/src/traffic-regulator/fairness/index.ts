/** Fair queuing by cost: who is heavy, whose request is admitted next, and whose is shed. */
export { FairQueue } from "./fair-queue.ts";
export { RateLimiter } from "./rate-limiter.ts";
export { type Measured, Scheduler, type Turn } from "./scheduler.ts";
export { Streak } from "./usage.ts";
