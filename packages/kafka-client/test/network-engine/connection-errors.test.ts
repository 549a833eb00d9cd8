import type { ConnectionError } from "@vitrine/kafka-connections";
import { expect, test } from "vitest";
import { describeConnectionError } from "../../src/network-engine/connection-errors.ts";

const PLAIN = { auth: null, tls: null };
const TLS = { auth: null, tls: {} };
const USER = { auth: { user: "alice", secret: "s" }, tls: null };
const BOTH = { ...USER, tls: {} };
const closed = "closed by the other side";

test.each<[ConnectionError["end"], string, typeof PLAIN | typeof TLS | typeof USER | typeof BOTH, RegExp]>([
  ["refused", "ECONNREFUSED", PLAIN, /^connection to kafka:9092 refused$/],
  ["auth", "Invalid username or password", USER, /^authentication failed at kafka:9092: Invalid username/],
  ["unreachable", "ENOTFOUND", PLAIN, /^cannot resolve host name kafka/],
  ["unreachable", "no connection within 10000 ms", PLAIN, /^cannot connect to kafka:9092: no connection within/],
  ["lost", closed, PLAIN, /it may require TLS or SASL authentication \(check security\.protocol/],
  ["unopened", closed, USER, /it may require TLS \(check security\.protocol/],
  [
    "unopened",
    "a frame of 1213486160 bytes: the most allowed here is 1073741824",
    PLAIN,
    /is an HTTP server, not a Kafka/,
  ],
  ["unopened", "a frame of 1442840576 bytes: the most allowed here is 1073741824", PLAIN, /it may require TLS/],
  ["unopened", "ECONNRESET", TLS, /may not support TLS, or may require a client certificate or SASL authentication \(/],
  ["unopened", closed, BOTH, /may not support TLS, or may require a client certificate \(check security\.protocol/],
  ["unreachable", "DEPTH_ZERO_SELF_SIGNED_CERT", TLS, /ssl\.truststore\.location to the CA certificate/],
  ["unreachable", "ERR_TLS_CERT_ALTNAME_INVALID", TLS, /is for another host name/],
])("%s, %s", (end, detail, settings, expected) => {
  expect(describeConnectionError({ host: "kafka", port: 9092, end, detail }, settings)).toMatch(expected);
});
