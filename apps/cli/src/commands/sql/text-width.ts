/** Measures and wraps text in terminal columns. Pure. */
import { escapeText } from "@vitrine/app-server/terminal-text";
import stringWidth from "string-width";

const ASCII = /^[ -~]*$/;
/** Segmenting is slow, and a text of this length is not aligned with anything. */
const MEASURED_CHARS_MAX = 10_000;

const segmenter = new Intl.Segmenter();
const charactersOf = (text: string) =>
  text.length > MEASURED_CHARS_MAX || ASCII.test(text)
    ? Array.from(text)
    : Array.from(segmenter.segment(text), ({ segment }) => segment);

/** Untrusted text as one line without control characters. */
export const printable = (text: string): string => escapeText(text).replaceAll("\t", "\\t");

export function widthOf(text: string): number {
  return text.length > MEASURED_CHARS_MAX ? text.length : stringWidth(text);
}

/** Breaks after a space where it can, and removes nothing. */
export function wrap(text: string, width: number): string[] {
  if (widthOf(text) <= width) return [text];
  const lines: string[] = [];
  let line = "";
  let used = 0;
  for (const character of charactersOf(text)) {
    const needed = stringWidth(character);
    if (used + needed > width) {
      const afterSpace = line.lastIndexOf(" ") + 1;
      const end = afterSpace > line.length / 2 ? afterSpace : line.length;
      lines.push(line.slice(0, end));
      line = line.slice(end);
      used = widthOf(line);
    }
    line += character;
    used += needed;
  }
  return [...lines, line];
}
