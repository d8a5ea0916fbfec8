/** Problems with a contract, and the changes of a version that need consent. */

/** `where` is `operation transfer`, `object account`, `genesis` or `contract`; `field` is the field within it. */
export interface ContractProblem {
  readonly where: string;
  readonly field: string;
  readonly message: string;
}

/** Reports a problem with a field of one operation, object type or effect. */
export type Report = (field: string, message: string) => void;

/** Reports a problem anywhere in a contract. */
export type ReportAt = (where: string, field: string, message: string) => void;

/** A change that a deployment or a rollback makes only if its caller accepts it by name. */
export interface Consent extends ContractProblem {
  /** What the caller must accept, such as `policy:payslip` or `input:transfer`. Several changes may share it. */
  readonly accept: string;
}

/** `where` is a noun and a name, such as `object payslip`. Without a field, the noun stands for the change. */
export function consentTo({ where, field, message }: ContractProblem): Consent {
  const [noun, name = noun] = where.split(" ");
  return { where, field, message, accept: `${field.replace("$", "") || noun}:${name}` };
}

export const problemLine = ({ where, field, message }: ContractProblem): string =>
  `${where}${field ? `, ${field}` : ""}: ${message}`;
