/** Performs the TLS handshake on connections that the listener has admitted. */
import type { Socket } from "node:net";
import { createServer, type Server, type TLSSocket } from "node:tls";
import { subjectOf } from "@vitrine/security/certificates";
import type { ListenerTls } from "./listener-security.ts";

type Handshake =
  /** `subject` is the RFC 2253 name of the client's verified certificate. */
  | { readonly ok: true; readonly socket: TLSSocket; readonly subject: string | null }
  /** `reason` is null if the client just closed the connection, as health checks do. */
  | { readonly ok: false; readonly reason: string | null };

export class TlsAcceptor {
  readonly #server: Server;
  readonly #pending = new Map<Socket, (handshake: Handshake) => void>();
  readonly #timeoutMs: number;
  readonly #stopWatching: () => void;

  /** `protocol` is the listener's `security.protocol`, for messages. */
  constructor({ source, clientAuth }: ListenerTls, protocol: string, timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
    // This server never listens: connection quotas apply first, so that a rejected connection costs no handshake.
    this.#server = createServer({
      ...source.options,
      requestCert: clientAuth !== "none",
      rejectUnauthorized: clientAuth === "required",
    });
    this.#server.on("secureConnection", (socket) => this.#finish(transportOf(socket), verify(socket, clientAuth)));
    this.#server.on("tlsClientError", (error, socket) => {
      const reason = socket.authorizationError ? untrusted(socket) : explain(error, protocol);
      this.#finish(transportOf(socket), { ok: false, reason });
    });
    this.#stopWatching = source.onChange(() => this.#server.setSecureContext(source.options));
  }

  /** Calls `done` once. After a failure, the socket is already destroyed. */
  accept(socket: Socket, done: (handshake: Handshake) => void): void {
    // Node's own handshake timeout starts again with every byte.
    const reason = "did not complete the TLS handshake in time";
    const timer = setTimeout(() => this.#finish(socket, { ok: false, reason }), this.#timeoutMs);
    this.#pending.set(socket, (handshake) => {
      clearTimeout(timer);
      done(handshake);
    });
    this.#server.emit("connection", socket);
  }

  /** Aborts the handshakes in progress. */
  close(): void {
    this.#stopWatching();
    for (const socket of this.#pending.keys()) this.#finish(socket, { ok: false, reason: null });
  }

  #finish(socket: Socket, handshake: Handshake): void {
    const done = this.#pending.get(socket);
    this.#pending.delete(socket);
    if (!handshake.ok || done === undefined) socket.destroy();
    done?.(handshake);
  }
}

/** Node has no public way from a TLS socket to the one that it wraps. */
function transportOf(socket: TLSSocket): Socket {
  return Reflect.get(socket, "_parent") as Socket;
}

function verify(socket: TLSSocket, clientAuth: ListenerTls["clientAuth"]): Handshake {
  // Renegotiation could replace the certificate that the principal comes from.
  socket.disableRenegotiation();
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined)
    return clientAuth === "required" ? { ok: false, reason: NO_CERTIFICATE } : { ok: true, socket, subject: null };
  if (!socket.authorized) return { ok: false, reason: untrusted(socket) };
  try {
    return { ok: true, socket, subject: subjectOf(certificate.raw) };
  } catch {
    return { ok: false, reason: "sent a certificate whose subject cannot be read" };
  }
}

const NO_CERTIFICATE = "sent no certificate, which this listener requires: set ssl.keystore.location";

function untrusted({ authorizationError }: TLSSocket): string {
  const code = String(authorizationError);
  const advice = /NOT_YET_VALID|HAS_EXPIRED/.test(code)
    ? ": compare its dates and its CA's with this host's clock"
    : "";
  return `sent a certificate that this listener does not trust (${code})${advice}`;
}

function explain({ code = "unknown error" }: NodeJS.ErrnoException, protocol: string): string | null {
  if (code === "ECONNRESET" || code === "EPIPE") return null;
  if (/HTTP_REQUEST|PROXY_REQUEST/.test(code))
    return "sent an HTTP request to a Kafka port: use the HTTP port of the gateway or of a broker";
  if (/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|RECORD_LAYER_FAILURE|UNKNOWN_PROTOCOL/.test(code))
    return `sent plaintext to a TLS listener: set security.protocol=${protocol}`;
  if (/ALERT_(?:UNKNOWN_CA|CERTIFICATE|BAD_CERTIFICATE)/.test(code))
    return "rejected the broker's certificate: add the CA to its trust store, and use a host name of the certificate";
  return code.includes("DID_NOT_RETURN_A_CERTIFICATE") ? NO_CERTIFICATE : `failed the TLS handshake (${code})`;
}
