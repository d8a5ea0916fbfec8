/** A change that the application itself asks for, but that an invariant forbids. Its message is an `invariantReport`. */
export class InvariantViolated extends Error {}
