/** What differs between the versions of this service. The lifecycle test replaces this file. */
export const release = { version: 1, factors: [] as number[], order: "-balance" as "balance" | "-balance" };
