import type { CommandFailure } from "../cluster/commands.ts";
import type { CommandResult } from "../worker/connectors.ts";

/** A client error. It may be thrown at any depth of a handler. */
export class RestError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const STATUSES: Readonly<Record<CommandFailure["kind"], number>> = {
  unknown: 404,
  exists: 409,
  conflict: 409,
  changed: 412,
  invalid: 400,
  state: 400,
};

/** Returns the result of an operation, or throws its rejection. */
export function unwrap<Value>(result: CommandResult<Value>): Value {
  if (result.ok) return result.value;
  throw new RestError(STATUSES[result.kind], result.message);
}
