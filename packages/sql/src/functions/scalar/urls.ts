/** URLs are split as RFC 3986 describes. The `URL` class would normalize them and drop default ports. */
import { invalidText } from "../../values/invalid-value.ts";
import type { Value } from "../../values/value.ts";
import { type Declaration, declare, fixed } from "./declare.ts";
import { checkLength } from "../../values/limits.ts";

type Parts = Readonly<Partial<Record<"scheme" | "authority" | "path" | "query" | "fragment", string>>>;

const PARTS =
  /^(?:(?<scheme>[^:/?#]*):)?(?:\/\/(?<authority>[^/?#]*))?(?<path>[^?#]*)(?:\?(?<query>[^#]*))?(?:#(?<fragment>.*))?$/s;
const AUTHORITY = /^(?:[^@]*@)?(?<host>\[[\da-f:.]+\]|[^:@[\]]+)(?::(?<port>\d{0,9}))?$/i;
const ILLEGAL = /[\s\p{Cc}"<>\\^`{|}]|%(?![\da-f]{2})/iu;

function partsOf(url: string): Parts | undefined {
  const parts: Parts | undefined = ILLEGAL.test(url) ? undefined : PARTS.exec(url)?.groups;
  const isValid = /^[a-z][a-z\d+.-]*$/i.test(parts?.scheme ?? "none") && !parts?.fragment?.includes("#");
  return isValid ? parts : undefined;
}

/** Bytes that are not UTF-8 become U+FFFD, as in Java. */
function decode(text: string): string {
  return text.replaceAll(/(?:%[\da-f]{2})+/gi, (escapes) => Buffer.from(escapes.replaceAll("%", ""), "hex").toString());
}

function decodeParameter(text: string): string {
  if (/%(?![\da-f]{2})/i.test(text)) throw invalidText(text, "URL parameter", "two hexadecimal digits after each %");
  return decode(text.replaceAll("+", " "));
}

function encodeParameter(text: string): string {
  const encoded = new URLSearchParams({ "": text }).toString().slice(1);
  checkLength(encoded.length);
  return encoded;
}

function parameterOf(url: string, name: string): Value {
  for (const pair of partsOf(url)?.query?.split("&") ?? []) {
    const end = pair.includes("=") ? pair.indexOf("=") : pair.length;
    if (decodeParameter(pair.slice(0, end)) === name) return decodeParameter(pair.slice(end + 1)) || null;
  }
  return null;
}

const EXAMPLE = "'https://example.com:8443/a%20b?q=x%26y#top'";

function extractor(
  suffix: string,
  what: string,
  result: string,
  of: (parts: Parts) => string | undefined,
): Declaration {
  const run = (url: string) => {
    const parts = partsOf(url);
    const part = parts && of(parts);
    if (part === undefined) return null;
    return suffix === "PORT" ? Number(part) : decode(part);
  };
  const name = `URL_EXTRACT_${suffix}`;
  return [
    name,
    `The ${what}. NULL if there is none or the URL is invalid.`,
    [`${name}(${EXAMPLE})`, result],
    fixed("url STRING", suffix === "PORT" ? "INTEGER" : "STRING", run),
  ];
}

const authorityOf = ({ authority }: Parts) => AUTHORITY.exec(authority ?? "")?.groups;

export const URL_FUNCTIONS = declare("URLs", [
  [
    "URL_DECODE_PARAM",
    "Decodes a form-encoded parameter.",
    ["URL_DECODE_PARAM('a+b%26c')", '"a b&c"'],
    fixed("text STRING", "STRING", decodeParameter),
  ],
  [
    "URL_ENCODE_PARAM",
    "Form-encodes a parameter.",
    ["URL_ENCODE_PARAM('a b&c')", '"a+b%26c"'],
    fixed("text STRING", "STRING", encodeParameter),
  ],
  extractor("FRAGMENT", "decoded fragment", '"top"', (parts) => parts.fragment),
  extractor("HOST", "host", '"example.com"', (parts) => authorityOf(parts)?.["host"]),
  [
    "URL_EXTRACT_PARAMETER",
    "The decoded value of a query parameter, or NULL.",
    [`URL_EXTRACT_PARAMETER(${EXAMPLE}, 'q')`, '"x&y"'],
    fixed("url STRING, name STRING", "STRING", parameterOf),
  ],
  extractor("PATH", "decoded path", '"/a b"', (parts) => parts.path),
  extractor("PORT", "port", "8443", (parts) => authorityOf(parts)?.["port"] || undefined),
  extractor("PROTOCOL", "scheme", '"https"', (parts) => parts.scheme),
  extractor("QUERY", "decoded query string", '"q=x&y"', (parts) => parts.query),
]);
