/** Envelopes edited by the user, one per line, or the error of the first invalid line. */
export type EditedEnvelopes =
  | { readonly ok: true; readonly lines: readonly string[] }
  | { readonly ok: false; readonly message: string };

/** Validates the lines without reformatting them, so numbers keep their precision. Skips blank lines. */
export function readEnvelopes(text: string): EditedEnvelopes {
  const lines: string[] = [];
  for (const [at, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === "") continue;
    const message = lineError(line);
    if (message !== null) return { ok: false, message: `Line ${at + 1} ${message}` };
    lines.push(line);
  }
  return lines.length === 0 ? { ok: false, message: "Enter at least one record." } : { ok: true, lines };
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
