/**
 * Parses a URL query as browsers encode it, except that invalid UTF-8 is not replaced, since that would change a record
 * key.
 */
import { isUtf8 } from "node:buffer";
import { parse, type ParsedUrlQuery } from "node:querystring";

/** The marker for invalid UTF-8: a lone surrogate, which valid input cannot decode to. */
export const NOT_UTF8 = "\uD800";

export function parseQueryString(text: string): ParsedUrlQuery {
  return text === "" ? {} : parse(text, "&", "=", { decodeURIComponent: decode, maxKeys: 0 });
}

function decode(text: string): string {
  if (!text.includes("%")) return text;
  try {
    return decodeURIComponent(text);
  } catch {
    // A percent sign without two hex digits is literal.
    const byte = (_: string, hex: string) => String.fromCharCode(Number.parseInt(hex, 16));
    const bytes = Buffer.from(text.replaceAll(/%([\da-f]{2})/gi, byte), "latin1");
    return isUtf8(bytes) ? bytes.toString() : NOT_UTF8;
  }
}
