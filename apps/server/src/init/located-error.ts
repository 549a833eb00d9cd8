/** Attributes a failed request to the declaration that caused it. */
import { CommandError } from "../api-client/command-error.ts";

export class LocatedError extends Error {
  constructor(at: string, message: string) {
    super(`${at}: ${message}`);
  }
}

export async function located<Result>(at: string, step: () => Promise<Result>): Promise<Result> {
  try {
    return await step();
  } catch (error) {
    throw error instanceof CommandError ? new LocatedError(at, error.message) : error;
  }
}

/** The advice if a declaration's remedy needs a running cluster. */
export const startWithoutIt = (remedy: string): string =>
  `Make the declaration match; or start without it (--forget init or --forget topic), ${remedy}, and declare it again.`;
