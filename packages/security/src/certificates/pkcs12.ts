/**
 * Reads PKCS #12 files (RFC 7292). Node's `pfx` option cannot read a trust store, and it adds the key store's chain to
 * the trusted certificates. No I/O.
 */
import { createDecipheriv, createHash, pbkdf2Sync } from "node:crypto";
import { derAt, DerError, derOid, type DerValue, derValues, unsigned } from "./der.ts";

/** In DER. Keys are PKCS #8, and may still be encrypted. */
interface StoreContent {
  readonly keys: readonly Uint8Array[];
  readonly certificates: readonly Uint8Array[];
}

const DATA = "1.2.840.113549.1.7.1";
const KEY_BAGS = new Set(["1.2.840.113549.1.12.10.1.1", "1.2.840.113549.1.12.10.1.2"]);
const CERTIFICATE_BAG = "1.2.840.113549.1.12.10.1.3";
const PBES2 = "1.2.840.113549.1.5.13";
const SHA1_TRIPLE_DES = "1.2.840.113549.1.12.1.3";
const SEQUENCE_TAG = 0x30;
const AES_KEY_BYTES = new Map([
  ["2.16.840.1.101.3.4.1.2", 16],
  ["2.16.840.1.101.3.4.1.22", 24],
  ["2.16.840.1.101.3.4.1.42", 32],
]);
const HASHES = new Map([
  ["1.2.840.113549.2.7", "sha1"],
  ["1.2.840.113549.2.9", "sha256"],
  ["1.2.840.113549.2.10", "sha384"],
  ["1.2.840.113549.2.11", "sha512"],
]);

/** The file uses RC2, as those written before Java 11.0.12 and OpenSSL 3 do. */
export class LegacyPkcs12Error extends Error {}

/** Throws if the password is wrong or the file is damaged. */
export function readPkcs12(file: Uint8Array, password: string): StoreContent {
  const keys: Uint8Array[] = [];
  const certificates: Uint8Array[] = [];
  for (const section of derValues(derAt({ content: file }, 0, 1, 1, 0, 0).content)) {
    const body = derAt(section, 1, 0);
    const content = derOid(derAt(section, 0)) === DATA ? body.content : decrypt(derAt(body, 1), password);
    for (const bag of derValues(derAt({ content }, 0).content)) {
      const type = derOid(derAt(bag, 0));
      if (KEY_BAGS.has(type)) keys.push(derAt(bag, 1, 0).encoded);
      else if (type === CERTIFICATE_BAG) certificates.push(derAt(bag, 1, 0, 1, 0).content);
    }
  }
  return { keys, certificates };
}

/** PBES2 with PBKDF2 and AES-CBC (RFC 8018). */
function decrypt(encrypted: DerValue, password: string): Uint8Array {
  const algorithm = derAt(encrypted, 1);
  if (derOid(derAt(algorithm, 0)) === SHA1_TRIPLE_DES) return decryptTripleDes(encrypted, password);
  if (derOid(derAt(algorithm, 0)) !== PBES2) throw new LegacyPkcs12Error();
  const [salt, iterations, ...optional] = derValues(derAt(algorithm, 1, 0, 1).content);
  if (salt === undefined || iterations === undefined) throw new DerError("a value is missing");
  const hmac = optional.find(({ tag }) => tag === SEQUENCE_TAG);
  const hash = hmac === undefined ? "sha1" : HASHES.get(derOid(derAt(hmac, 0)));
  const scheme = derAt(algorithm, 1, 1);
  const keyBytes = AES_KEY_BYTES.get(derOid(derAt(scheme, 0)));
  if (hash === undefined || keyBytes === undefined) throw new LegacyPkcs12Error();
  const key = pbkdf2Sync(password, salt.content, unsigned(iterations.content), keyBytes, hash);
  const decipher = createDecipheriv(`aes-${keyBytes * 8}-cbc`, key, derAt(scheme, 1).content);
  return Buffer.concat([decipher.update(derAt(encrypted, 2).content), decipher.final()]);
}

/** Triple DES, which Windows exports by default. Node does not expose its key derivation (RFC 7292, appendix B). */
function decryptTripleDes(encrypted: DerValue, password: string): Uint8Array {
  const salt = derAt(encrypted, 1, 1, 0).content;
  const iterations = unsigned(derAt(encrypted, 1, 1, 1).content);
  const blocks = (bytes: Uint8Array) => Buffer.alloc(64 * Math.ceil(bytes.length / 64), bytes);
  const input = Buffer.concat([blocks(salt), blocks(Buffer.from(`${password}\0`, "utf16le").swap16())]);
  const derive = (purpose: number) => {
    let hash: Buffer = Buffer.concat([Buffer.alloc(64, purpose), input]);
    for (let round = 0; round < iterations; round++) hash = createHash("sha1").update(hash).digest();
    return hash;
  };
  const [keyStart, iv] = [derive(1), derive(2)];
  // The key is longer than one hash. For the second, the first plus 1 is added to each 64-byte block of the input.
  for (let index = input.length - 1, sum = 0; index >= 0; index--) {
    sum = input[index]! + keyStart[(index % 64) % keyStart.length]! + (index % 64 === 63 ? 1 : sum >> 8);
    input[index] = sum;
  }
  const decipher = createDecipheriv("des-ede3-cbc", Buffer.concat([keyStart, derive(1)], 24), iv.subarray(0, 8));
  return Buffer.concat([decipher.update(derAt(encrypted, 2).content), decipher.final()]);
}
