import { SqlError } from "../language/errors.ts";

/** Lazily tries each way to read a statement, and omits those that are rejected. */
export function* validResults<Choice, Result>(
  choices: Iterable<Choice>,
  attempt: (choice: Choice) => Result,
): Generator<Result, undefined> {
  for (const choice of choices)
    try {
      yield attempt(choice);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
    }
}
