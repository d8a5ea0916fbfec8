/** Limits on an application's threads, which the sandbox must leave room for. */

/** Alive at the same time in one process or thread. */
export const THREADS_MAX = 16;
/** The smallest range for compiled code that V8 maps for a thread. Its default is 512 MB (code-range.ts). */
export const THREAD_CODE_MEGABYTES = 64;
