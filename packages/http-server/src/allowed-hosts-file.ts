/** Follows the file with which `vitrine bundle` adds and removes host names while a server runs (HS18). */
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { type AllowedHostChanges, parseAllowedHostChanges } from "@vitrine/api";

/** As for the certificates, which are copied together with this file. */
const POLL_MS = 1_000;

/** Calls `apply` with each valid content, the first time before it returns. Returns a function that stops it. */
export function followAllowedHosts(path: string, apply: (changes: AllowedHostChanges) => void): () => void {
  const load = (text: string) => {
    // A file that is being copied is missing or incomplete for a moment.
    const changes = parseAllowedHostChanges(text);
    if (changes !== null) apply(changes);
  };
  try {
    load(readFileSync(path, "utf8"));
  } catch {
    // A bundle that 0.5.0 or earlier wrote has no such file.
  }
  const poll = () =>
    void readFile(path, "utf8")
      .then(load, () => {})
      .then(() => timer?.refresh());
  let timer: NodeJS.Timeout | null = setTimeout(poll, POLL_MS).unref();
  return () => {
    if (timer !== null) clearTimeout(timer);
    timer = null;
  };
}
