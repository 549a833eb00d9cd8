/** Measures and wraps text in terminal columns. Pure. */
import { escapeText } from "@vitrine/app-server/terminal-text";

const ASCII = /^[ -~]*$/;
/** Emoji, and the main blocks that Unicode's East Asian Width lists as wide. */
const WIDE =
  /\p{Emoji_Presentation}|\ufe0f|[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{20000}-\u{3fffd}]/u;
const INVISIBLE = /^[\p{Mn}\p{Me}\p{Cf}]+$/u;
/** Segmenting is slow, and a text of this length is not aligned with anything. */
const MEASURED_CHARS_MAX = 10_000;

const segmenter = new Intl.Segmenter();
const isSimple = (text: string) => text.length > MEASURED_CHARS_MAX || ASCII.test(text);
const characterWidth = (character: string) => (INVISIBLE.test(character) ? 0 : WIDE.test(character) ? 2 : 1);
const charactersOf = (text: string) =>
  isSimple(text) ? Array.from(text) : Array.from(segmenter.segment(text), ({ segment }) => segment);

/** Untrusted text as one line without control characters. */
export const printable = (text: string): string => escapeText(text).replaceAll("\t", "\\t");

export function widthOf(text: string): number {
  return isSimple(text) ? text.length : charactersOf(text).reduce((sum, one) => sum + characterWidth(one), 0);
}

/** Breaks after a space where it can, and removes nothing. */
export function wrap(text: string, width: number): string[] {
  if (widthOf(text) <= width) return [text];
  const lines: string[] = [];
  let line = "";
  let used = 0;
  for (const character of charactersOf(text)) {
    const needed = characterWidth(character);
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
