/** Kafka's `ssl.*` settings of one listener, and their translation to Node's options. No I/O. */
import { DEFAULT_CIPHERS, getCiphers, type SecureContextOptions } from "node:tls";

/** The value of a setting, by its name without a listener prefix. */
export type TlsSettings = (name: string) => string | undefined;

/** An unusable key store, trust store or setting. The message names the setting and the fix, never a secret. */
export class TlsSettingError extends Error {
  override readonly name = "TlsSettingError";
}

const VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
/** As secure in practice as Node's first choice, AES-256, and cheaper. */
const PREFERRED_CIPHER = "TLS_AES_128_GCM_SHA256";

/** From `ssl.enabled.protocols` and `ssl.cipher.suites`. Throws TlsSettingError. */
export function protocolOptions(settings: TlsSettings): SecureContextOptions {
  const protocols = listOf(settings("ssl.enabled.protocols"));
  const ciphers = listOf(settings("ssl.cipher.suites")).map(openSslCipher);
  const hasCipher = (version: string) =>
    ciphers.length === 0 || ciphers.some((cipher) => cipher.startsWith("TLS_") === (version === "TLSv1.3"));
  const versions = VERSIONS.filter((one) => (protocols.length === 0 || protocols.includes(one)) && hasCipher(one));
  if (versions.length === 0) {
    throw new TlsSettingError(
      "ssl.enabled.protocols and ssl.cipher.suites leave no usable protocol; enable TLSv1.2 or TLSv1.3 with one of " +
        "its cipher suites",
    );
  }
  const defaults = new Set([PREFERRED_CIPHER, ...DEFAULT_CIPHERS.split(":")]);
  return {
    minVersion: versions[0],
    maxVersion: versions.at(-1),
    ciphers: (ciphers.length > 0 ? ciphers : [...defaults]).join(":"),
    honorCipherOrder: true,
  };
}

/** Kafka uses IANA's names. OpenSSL has its own for TLS 1.2. */
function openSslCipher(standardName: string): string {
  const name = !standardName.includes("_WITH_")
    ? standardName
    : standardName
        .replace(/^TLS_(?:RSA_WITH_)?/, "")
        .replace(/_WITH_/, "_")
        .replace(/AES_(\d+)(?:_CBC)?/, "AES$1")
        .replace(/POLY1305_SHA256$/, "POLY1305")
        .replaceAll("_", "-");
  if (getCiphers().includes(name.toLowerCase())) return name;
  throw new TlsSettingError(
    `ssl.cipher.suites has the unsupported suite ${standardName}; use names such as TLS_AES_128_GCM_SHA256 or ` +
      "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
  );
}

function listOf(text = ""): string[] {
  return text.split(/[\s,]+/).filter((item) => item !== "");
}
