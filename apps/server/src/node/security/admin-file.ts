/** The file that `vitrine.admin.file` names. */
import { readFileSync } from "node:fs";

export interface AdminFile {
  readonly username: string;
  readonly password: string;
  /** Distinguishes two files with the same password, so that a reset to an earlier password is applied. */
  readonly id: string;
}

/** Throws an error whose message names the file and never quotes its content. */
export function readAdminFile(path: string): AdminFile {
  let parsed: object;
  try {
    parsed = { ...JSON.parse(readFileSync(path, "utf8")) };
  } catch (error) {
    const reason = error instanceof SyntaxError ? "it is not valid JSON" : (error as NodeJS.ErrnoException).code;
    // oxlint-disable-next-line preserve-caught-error -- a JSON error quotes the text, which contains the password
    throw new Error(`Cannot read the administrator file ${path} (${reason}).`);
  }
  const { username, password, id }: Record<string, unknown> = { id: "", ...parsed };
  if (typeof username !== "string" || typeof password !== "string" || typeof id !== "string" || !username || !password)
    throw new Error(`The administrator file ${path} must contain {"username": "...", "password": "..."}.`);
  return { username, password, id };
}
