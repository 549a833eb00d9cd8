/** Explains why a connection to a broker failed, and names the client property that may be the cause. Pure. */
import type { ChannelAuth, ConnectionError, TlsChoice } from "@vitrine/kafka-connections";

/** Node's certificate error codes. */
const UNKNOWN_AUTHORITY = /SELF_SIGNED|UNABLE_TO_(?:VERIFY|GET_ISSUER)/;
const HOST_NAME_MISMATCH = /ALTNAME/;
const UNKNOWN_HOST = /ENOTFOUND|EAI_AGAIN/;
/** Symptoms of another protocol, or of a broker that requires TLS or SASL first. */
const PROTOCOL_MISMATCH = /closed by the other side|ECONNRESET|EPIPE|EPROTO|WRONG_VERSION|^a frame of/;
/** The letters HTTP, read as a frame length. */
const HTTP_RESPONSE = /^a frame of 1213486160 bytes/;

export function describeConnectionError(
  { host, port, end, detail }: ConnectionError,
  { auth, tls }: { readonly auth: ChannelAuth; readonly tls: TlsChoice },
): string {
  const address = `${host}:${port}`;
  if (end === "refused") return `connection to ${address} refused`;
  if (end === "auth") return `authentication failed at ${address}: ${detail}`;
  if (UNKNOWN_HOST.test(detail)) return `cannot resolve host name ${host} (${detail})`;
  if (tls !== null && UNKNOWN_AUTHORITY.test(detail))
    return (
      `the certificate of ${address} is not signed by a trusted CA (${detail}); ` +
      "set ssl.truststore.location to the CA certificate"
    );
  if (tls !== null && HOST_NAME_MISMATCH.test(detail))
    return (
      `the certificate of ${address} is for another host name (${detail}); ` +
      "connect with that name, or set ssl.endpoint.identification.algorithm to an empty value"
    );
  if (HTTP_RESPONSE.test(detail))
    return `${address} is an HTTP server, not a Kafka listener; use a broker's client port`;
  if (!PROTOCOL_MISMATCH.test(detail)) return `cannot connect to ${address}: ${detail}`;
  const maybe = tls === null ? "it may require TLS" : "it may not support TLS, or may require a client certificate";
  const user = auth === null ? " or SASL authentication" : "";
  return `${address} closed the connection (${detail}); ${maybe}${user} (check security.protocol in the client properties)`;
}
