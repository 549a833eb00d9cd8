import { readFileSync } from "node:fs";
import { secretFrom } from "../node/config.ts";

/** Reads a cluster.json, or a file with only the secret. Null if it is neither. */
export function readSecret(file: string, isSecured: boolean): string | null {
  try {
    const text = readFileSync(file, "utf8");
    return secretFrom(text) ?? (isSecured ? secretFrom(text, "securedSecret") : null);
  } catch {
    return null;
  }
}
