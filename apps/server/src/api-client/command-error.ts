/** Failures of the data commands, and their exit codes. */
export const EXIT = { failed: 1, notFound: 2, unreachable: 3, denied: 4 } as const;

/** An expected failure: its message is printed without a stack trace. */
export class CommandError extends Error {
  readonly exitCode: number;

  constructor(message: string, exitCode: number = EXIT.failed) {
    super(message);
    this.exitCode = exitCode;
  }
}
