/** Console roles in ascending order of privilege; `auditor` is outside that order. */
export const roles = ["viewer", "operator", "reviewer", "approver", "admin", "auditor"] as const;
export type Role = (typeof roles)[number];
