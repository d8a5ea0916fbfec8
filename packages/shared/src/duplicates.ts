/**
 * A request that would create an object that exists, or store a unique value twice. Execution servers report it like an
 * exceeded limit: it is confirmed on other processes, and nobody is blamed.
 */
const PREFIX = "duplicate: ";

export const duplicateReport = (detail: string): string => PREFIX + detail;

export const isDuplicateReport = (report: string): boolean => report.includes(PREFIX);
