/** The first bytes of HTTP's methods; PRI begins HTTP/2. */
const HTTP = new Set(["GET ", "HEAD", "POST", "PUT ", "PATC", "DELE", "OPTI", "CONN", "PRI "]);
/** A TLS record header: content type handshake, version 3.x. */
const TLS = 0x1603;

/** Recognizes another protocol from the first four bytes, and returns a message with the fix; null if unrecognized. */
export function otherProtocol(statedBytes: number, securityProtocol: string): string | null {
  if (statedBytes >>> 16 === TLS)
    return `sent a TLS handshake to a plaintext listener: set security.protocol=${securityProtocol}`;
  const letters = Buffer.alloc(4);
  letters.writeInt32BE(statedBytes);
  if (!HTTP.has(letters.toString("latin1"))) return null;
  return "sent an HTTP request to a Kafka port: use the HTTP port of the gateway or of a broker";
}
