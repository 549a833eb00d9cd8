/** A marker file lets the temporary cluster of a failed test outlive the test process. */
import { existsSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { EPHEMERAL_PREFIX } from "../data-directory/ephemeral-directory.ts";

/** Forgotten clusters must not accumulate. */
export const KEPT_MINUTES = 60;
const MARKER = "kept";

export function keepCluster(dataDir: string): void {
  if (!basename(resolve(dataDir)).startsWith(EPHEMERAL_PREFIX))
    throw new Error(`${dataDir} is not temporary; omit --keep`);
  writeFileSync(join(dataDir, MARKER), "");
}

export const isKept = (dataDir: string): boolean => existsSync(join(dataDir, MARKER));
