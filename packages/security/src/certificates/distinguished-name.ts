/**
 * Formats a certificate's subject as Java's `X500Principal.getName()` does (RFC 2253), because ACLs and mapping rules
 * written for Kafka depend on every character. Node's `subject` has another order and other escapes. No I/O.
 */
import { derAt, derOid, type DerValue, derValues } from "./der.ts";

const KEYWORDS = new Map([
  ["2.5.4.3", "CN"],
  ["2.5.4.6", "C"],
  ["2.5.4.7", "L"],
  ["2.5.4.8", "ST"],
  ["2.5.4.9", "STREET"],
  ["2.5.4.10", "O"],
  ["2.5.4.11", "OU"],
  ["0.9.2342.19200300.100.1.1", "UID"],
  ["0.9.2342.19200300.100.1.25", "DC"],
]);

/** By tag: UTF8String, PrintableString, T61String, IA5String, GeneralString and BMPString. */
const ENCODINGS = new Map<number, "utf8" | "latin1" | "utf16be">([
  [0x0c, "utf8"],
  [0x13, "utf8"],
  [0x14, "latin1"],
  [0x16, "utf8"],
  [0x1b, "utf8"],
  [0x1e, "utf16be"],
]);
const VERSION_TAG = 0xa0;

/** The subject of a DER certificate: `CN=alice,OU=billing,O=Acme\, Inc,C=DE`. Throws DerError. */
export function subjectOf(certificate: Uint8Array): string {
  const signed = derAt({ content: certificate }, 0, 0);
  return distinguishedName(derAt(signed, derAt(signed, 0).tag === VERSION_TAG ? 5 : 4).encoded);
}

/** Formats a DER `Name`. Throws DerError. */
export function distinguishedName(name: Uint8Array): string {
  return derValues(derAt({ content: name }, 0).content)
    .toReversed()
    .map((set) => derValues(set.content).map(attributeText).join("+"))
    .join(",");
}

/** The only CN of a formatted name; null if it has none or several. */
export function commonNameOf(name: string): string | null {
  const names = (name.match(/(?:\\.|[^\\,+])+/gs) ?? []).filter((attribute) => attribute.startsWith("CN="));
  return names.length === 1 ? names[0]!.slice("CN=".length) : null;
}

function attributeText(attribute: DerValue): string {
  const oid = derOid(derAt(attribute, 0));
  const value = derAt(attribute, 1);
  const keyword = KEYWORDS.get(oid);
  const encoding = ENCODINGS.get(value.tag);
  if (keyword === undefined || encoding === undefined)
    return `${keyword ?? oid}=#${Buffer.from(value.encoded).toString("hex")}`;
  const text =
    encoding === "utf16be"
      ? new TextDecoder("utf-16be", { ignoreBOM: true }).decode(value.content)
      : Buffer.from(value.content).toString(encoding);
  return `${keyword}=${escaped(text)}`;
}

function escaped(value: string): string {
  const text = value.replaceAll(/[,=+<>#;"\\]/g, "\\$&").replaceAll("\0", "\\00");
  const isBlank = (at: number) => text[at] === " " || text[at] === "\r";
  let from = 0;
  let to = text.length;
  while (from < to && isBlank(from)) from += 1;
  while (to > from && isBlank(to - 1)) to -= 1;
  const escapeAll = (blanks: string) => blanks.replaceAll(/[ \r]/g, "\\$&");
  return escapeAll(text.slice(0, from)) + text.slice(from, to) + escapeAll(text.slice(to));
}
