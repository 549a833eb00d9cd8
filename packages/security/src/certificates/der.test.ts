/** The readers of DER, distinguished names and PKCS #12, on structures that the tests encode. */
import { createCipheriv, pbkdf2Sync } from "node:crypto";
import { expect, test } from "vitest";
import { derAt, DerError, derOid, derValues } from "./der.ts";
import { distinguishedName, subjectOf } from "./distinguished-name.ts";
import { LegacyPkcs12Error, readPkcs12 } from "./pkcs12.ts";
import { parseStore } from "./store-content.ts";

const hex = (text: string) => Buffer.from(text, "hex");
function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  return Buffer.from([tag, ...(length < 128 ? [length] : [0x82, length >> 8, length]), ...content]);
}
const sequence = (...parts: Buffer[]) => der(0x30, ...parts);
const typed = (oid: string, ...parts: Buffer[]) => sequence(der(6, hex(oid)), ...parts);
const oidOf = (encoded: string) => derOid(derAt({ content: der(6, hex(encoded)) }, 0));

test("a length has up to four bytes, and a value must be complete", () => {
  expect(derValues(hex("048400000001aa0500")).map(({ content }) => content)).toEqual([hex("aa"), hex("")]);
  for (const invalid of ["04", "0402aa", "1f0100", "04850000000001aa", `3080${"00".repeat(128)}`])
    expect(() => derValues(hex(invalid)), invalid).toThrow(DerError);
});

test("object identifiers follow X.690, section 8.19", () => {
  expect(["883703", "4f", "50", "2a818000"].map(oidOf)).toEqual(["2.999.3", "1.39", "2.0", "1.2.16384"]);
  expect(oidOf("01".repeat(128))).toBe(`0${".1".repeat(128)}`);
  for (const invalid of ["", "2a80", "01".repeat(129)]) expect(() => oidOf(invalid)).toThrow(DerError);
});

const CN = "550403";
const utf8 = (text: string, tag = 0x0c) => der(tag, Buffer.from(text));
const nameOf = (...sets: Buffer[][]) => sequence(...sets.map((attributes) => der(0x31, ...attributes)));

test("a name lists its parts in reverse, with the keywords of RFC 2253", () => {
  const sets = [
    ["550406"],
    ["550408"],
    ["550407"],
    ["550409"],
    ["55040a"],
    ["55040b", CN],
    ["550405"],
    ["0992268993f22c640119"],
    ["0992268993f22c640101"],
  ];
  const name = nameOf(...sets.map((oids) => oids.map((oid) => typed(oid, utf8("x")))));
  // A version 1 certificate has a serial number, an algorithm, an issuer and a validity before its subject.
  const certificate = sequence(sequence(der(2), sequence(), sequence(), sequence(), name));
  expect(subjectOf(certificate)).toBe("UID=x,DC=x,2.5.4.5=#0c0178,OU=x+CN=x,O=x,STREET=x,L=x,ST=x,C=x");
});

test.each([
  [String.raw`\,\=\+\<\>\#\;\"\\\00é`, utf8(',=+<>#;"\\\0é')],
  ["\\ \\\ra b\\\r\\ ", utf8(" \ra b\r ")],
  ["\\ \\ ", utf8("  ")],
  ["printable", utf8("printable", 0x13)],
  ["ia5", utf8("ia5", 0x16)],
  ["general", utf8("general", 0x1b)],
  ["é", der(0x14, hex("e9"))],
  ["\ufeffč", der(0x1e, hex("feff010d"))],
  ["#04024869", utf8("Hi", 4)],
])("an attribute is decoded and escaped as %j", (text, value) => {
  expect(distinguishedName(nameOf([typed(CN, value)]))).toBe(`CN=${text}`);
});

const RSA = "2a864886f70d";
const [KEY, CERTIFICATE, SALT] = [sequence(utf8("key")), sequence(utf8("certificate")), Buffer.alloc(16, 7)];
const wrapped = (oid: string, value: Buffer) => typed(RSA + oid, der(0xa0, value));

/** A plain section with a key and a secret, and a PBES2 section with a certificate (RFC 7292, RFC 8018). */
function storeOf(hash: string, hmacId: string | null, keyBytes: number, aesId: string, schemeId = "01050d"): Buffer {
  const cipher = createCipheriv(`aes-${keyBytes * 8}-cbc`, pbkdf2Sync("secret", SALT, 2, keyBytes, hash), SALT);
  const bags = sequence(wrapped("010c0a0103", wrapped("01091601", der(4, CERTIFICATE))));
  const hmac = hmacId === null ? [] : [typed(`${RSA}02${hmacId}`)];
  const derivation = typed(
    `${RSA}01050c`,
    sequence(der(4, SALT), der(2, hex("02")), der(2, Buffer.of(keyBytes)), ...hmac),
  );
  const algorithm = typed(RSA + schemeId, sequence(derivation, typed(`6086480165030401${aesId}`, der(4, SALT))));
  const encrypted = typed(`${RSA}010701`, algorithm, der(0x80, cipher.update(bags), cipher.final()));
  const plain = wrapped("010701", der(4, sequence(wrapped("010c0a0101", KEY), wrapped("010c0a0105", KEY))));
  const sections = sequence(plain, wrapped("010706", sequence(der(2, hex("00")), encrypted)));
  return sequence(der(2, hex("03")), wrapped("010701", der(4, sections)));
}

test.each<Parameters<typeof storeOf>>([
  ["sha1", null, 16, "02"],
  ["sha1", "07", 24, "16"],
  ["sha256", "09", 32, "2a"],
  ["sha384", "0a", 32, "2a"],
  ["sha512", "0b", 32, "2a"],
])("a PKCS #12 file with %s and AES is decrypted (%#)", (...algorithms) => {
  expect(readPkcs12(storeOf(...algorithms), "secret")).toEqual({ keys: [KEY], certificates: [CERTIFICATE] });
});

test("a PKCS #12 file with another hash, cipher or scheme is rejected with a command that converts it", () => {
  for (const file of [
    storeOf("sha224", "08", 16, "02"),
    storeOf("sha1", "07", 16, "06"),
    storeOf("sha1", "07", 16, "02", "010c0106"),
  ]) {
    expect(() => readPkcs12(file, "secret")).toThrow(LegacyPkcs12Error);
    expect(() => parseStore(file, "store", "old.p12", { name: "password", value: "secret" })).toThrow("-in old.p12");
  }
});
