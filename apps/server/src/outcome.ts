/** A value, or an error message that states what failed and how to fix it. */
export type Outcome<Value> =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly message: string };

export function failure(message: string): { readonly ok: false; readonly message: string } {
  return { ok: false, message };
}

/** The code of a Node system error, or "" for other values. */
export function errorCodeOf(error: unknown): string {
  return error instanceof Error && "code" in error && typeof error.code === "string" ? error.code : "";
}

/** Prints an error message, and makes the command exit with 1. */
export function failCommand(message: string): void {
  process.stderr.write(`vitrine: ${message}\n`);
  process.exitCode = 1;
}
