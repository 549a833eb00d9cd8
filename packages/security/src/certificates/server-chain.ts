/** Verifies a server's certificate as its clients will. Node exposes OpenSSL's verification only in a handshake. */
import { once } from "node:events";
import type { KeyObject, X509Certificate } from "node:crypto";
import { duplexPair } from "node:stream";
import { connect, createServer } from "node:tls";
import { isCurrent } from "./validity.ts";

type Verification =
  /** In PEM: the key with the certificates to send, and every root with which a client accepts them. */
  | { readonly ok: true; readonly keyStore: string; readonly roots: string }
  /** `outdated`: a certificate outside its validity period, which may be the cause. */
  | { readonly ok: false; readonly reason: string; readonly outdated: X509Certificate | undefined };

const HANDSHAKE_MS = 30_000;

/** `others` may be in any order, and its self-signed certificates are trusted. Host names are not checked. */
export async function verifyServerChain(
  key: KeyObject,
  leaf: X509Certificate,
  others: readonly X509Certificate[],
): Promise<Verification> {
  // Cross-signed certificates are sent too, for clients that trust only the older root.
  const usable = withIssuers(leaf, others.filter(isCurrent));
  const sent = usable.filter((one) => one === leaf || !isSelfSigned(one));
  const keyStore = key.export({ type: "pkcs8", format: "pem" }).toString() + sent.join("");
  const candidates = usable.filter(isSelfSigned).map(String);
  const errors = await Promise.all(candidates.map((root) => handshakeError(keyStore, root)));
  const roots = candidates.filter((_, index) => errors[index] === null).join("");
  if (roots !== "") return { ok: true, keyStore, roots };
  const outdated = (candidates.length > 0 ? [leaf] : withIssuers(leaf, others)).find((one) => !isCurrent(one));
  return { ok: false, reason: errors[0] ?? "its issuer is unknown", outdated };
}

const isSelfSigned = (one: X509Certificate) => one.issuer === one.subject && one.verify(one.publicKey);

/** Drops duplicates and unrelated certificates, and puts issuers after their subjects, as TLS 1.2 requires. */
function withIssuers(leaf: X509Certificate, others: readonly X509Certificate[]): X509Certificate[] {
  const found = [leaf];
  for (const subject of found)
    for (const other of others)
      if (subject.checkIssued(other) && !found.some(({ raw }) => raw.equals(other.raw))) found.push(other);
  return found;
}

/** The handshake runs in memory. */
async function handshakeError(keyStore: string, ca: string): Promise<string | null> {
  const [socket, serverSide] = duplexPair();
  try {
    const server = createServer({ key: keyStore, cert: keyStore });
    const client = connect({ socket, ca, rejectUnauthorized: true, checkServerIdentity: () => undefined });
    client.on("error", () => {});
    server.on("tlsClientError", (error) => client.destroy(error)).emit("connection", serverSide);
    await once(client, "secureConnect", { signal: AbortSignal.timeout(HANDSHAKE_MS) });
    return null;
  } catch (error) {
    return (error as Error).message;
  } finally {
    socket.destroy();
    serverSide.destroy();
  }
}
