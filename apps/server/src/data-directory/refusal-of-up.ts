/** Apart from `directory-advice.ts`, which every command loads, because checking for a backup loads storage code. */
import { refusalToChangeBackup } from "../backup/restore-mark.ts";
import { describeDirectory, startAdvice } from "./directory-advice.ts";
import type { RecognizedDirectory } from "./directory-kind.ts";

/** Why `up` must not start here, and how to start what is here; null if `up` may go on. */
export function refusalOfUp(directory: RecognizedDirectory): string | null {
  if (directory.kind === "none") return null;
  if (directory.kind === "cluster" && !directory.isMember) return refusalToChangeBackup(directory.path);
  return `${describeDirectory(directory)}. ${startAdvice(directory)}`;
}
