/** Whether a text is valid JSON. The parsed value is discarded, because parsing rounds large numbers. */
export function isJson(text: string): boolean {
  // Avoids the cost of an exception for most plain text.
  if (!/^\s*(?:[[{"\d-]|true|false|null)/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
