/** How problems with a contract are reported to its author. */

/** Reports a problem with a field of one operation, object type or effect. */
export type Report = (field: string, message: string) => void;

/** Reports a problem anywhere in a contract. */
export type ReportAt = (where: string, field: string, message: string) => void;
