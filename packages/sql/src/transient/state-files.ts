import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";

const cleaned = new Set<string>();

/** A new path for a push query's state. The first call in a process deletes the files that a crash has left. */
export function newStatePath(stateDir: string): string {
  const directory = join(stateDir, "push-queries");
  if (!cleaned.has(directory)) rmSync(directory, { recursive: true, force: true });
  cleaned.add(directory);
  return join(directory, `${randomUUID()}.sqlite`);
}
