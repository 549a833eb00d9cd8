import { memberSlices } from "@vitrine/live-client";

/** Envelopes edited by the user, one per line, or the error of the first invalid line. */
export type EditedEnvelopes =
  | { readonly ok: true; readonly lines: readonly string[]; readonly hasNewKeys: boolean }
  | { readonly ok: false; readonly message: string };

/**
 * Validates the lines without reformatting them, so numbers keep their precision. Skips blank lines.
 *
 * A loaded line names its record's partition, and a dead letter's headers name the original one. If the user changes
 * the key "a" to "b", that would store the record apart from the other records of "b". A line whose key was not among
 * `loaded` therefore gets `"partition":null`, which leaves the choice to the key.
 */
export function readEnvelopes(text: string, loaded: readonly string[]): EditedEnvelopes {
  const loadedKeys = new Set(loaded.map((line) => keyOf(memberSlices(line, 0))));
  const lines: string[] = [];
  let hasNewKeys = false;
  for (const [at, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === "") continue;
    const message = lineError(line);
    if (message !== null) return { ok: false, message: `Line ${at + 1} ${message}` };
    const members = memberSlices(line.trim(), 0);
    const isNewKey = !loadedKeys.has(keyOf(members));
    lines.push(isNewKey ? lineOf(members.set("partition", "null")) : line);
    hasNewKeys ||= isNewKey;
  }
  return lines.length === 0 ? { ok: false, message: "Enter at least one record." } : { ok: true, lines, hasNewKeys };
}

/** The line of an envelope whose members are JSON text. */
export function lineOf(members: ReadonlyMap<string, string>): string {
  return `{${Array.from(members, ([name, json]) => `${JSON.stringify(name)}:${json}`).join()}}`;
}

function keyOf(members: ReadonlyMap<string, string>): string {
  return JSON.stringify(["key", "key_text", "key_b64"].map((name) => members.get(name)));
}

function lineError(line: string): string | null {
  try {
    const envelope: unknown = JSON.parse(line);
    return typeof envelope === "object" && envelope !== null && !Array.isArray(envelope)
      ? null
      : 'is not a record. Use {"key": …, "value": …}.';
  } catch (error) {
    return `is not valid JSON: ${error instanceof Error ? error.message : "parse error"}.`;
  }
}
