/** What people may be in the console, least first; `auditor` stands beside the others. */
export const roles = ["viewer", "operator", "reviewer", "approver", "admin", "auditor"] as const;
export type Role = (typeof roles)[number];
