/**
 * A broken invariant, which is always a bug in Vitrine. Inside a broker's turn it stops the process, because restarting
 * from the log is safer than continuing in an unknown state.
 */
export class InvariantViolation extends Error {
  override readonly name = "InvariantViolation";
}

/** Throws InvariantViolation unless the condition holds. Use it only for bugs; operational errors are values. */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantViolation(message);
}

/** The default case of a switch over a union. Adding a member to the union breaks the build here. */
export function unreachable(value: never): never {
  throw new InvariantViolation(`unreachable case: ${JSON.stringify(value)}`);
}
