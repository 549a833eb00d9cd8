import { expect, test } from "vitest";
import { parseUpOptions } from "./up-options.ts";

test("the defaults are Kafka's ports on loopback, the data directory's brokers and no restarts", () => {
  expect(parseUpOptions({})).toEqual({
    ok: true,
    value: {
      brokers: null,
      controllers: null,
      port: 8080,
      dataDir: "data",
      ephemeral: false,
      host: "127.0.0.1",
      advertisedHost: null,
      rackPrefix: null,
      restartOnCrash: false,
      readyFile: null,
      insecure: false,
      secure: null,
      ownCertificate: "as-before",
      adminPasswordFile: null,
      httpAccess: { allowedHosts: [], allowedOrigins: [], pathPrefix: "" },
      connectConfig: null,
      sqlConfig: null,
      json: false,
    },
  });
});

test.each([
  [{ brokers: "0" }, "--brokers must be an integer from 1 to 32, not 0."],
  [{ brokers: "two" }, "--brokers must be an integer from 1 to 32, not two."],
  [{ controllers: "-1" }, "--controllers must be an integer from 0 to 9"],
  [{ port: "70000" }, "--port must be an integer from 0 (pick free ports)"],
  [{ port: "65000" }, "--port must be an integer from 0 (pick free ports)"],
  [{ advertisedHost: "kafka:9092" }, "without scheme or port, not kafka:9092."],
  [{ advertisedHost: "0.0.0.0" }, "that clients can connect to"],
  [{ restart: "always" }, "--restart must be never or on-crash, not always."],
  [{ host: "0.0.0.0" }, "--host 0.0.0.0 would accept connections from other machines"],
  [{ host: "::" }, "--host :: would accept connections from other machines"],
  [{ allowedHost: ["a.example", "b.example:8443"] }, "without scheme, port or *, not b.example:8443."],
  [{ ephemeral: true, dataDir: "kept" }, "omit --data-dir kept"],
  [{ allowOrigin: ["*"] }, "--allow-origin must be one origin, such as http://localhost:5173"],
  [{ pathPrefix: "kafka" }, "--path-prefix must be a path such as /kafka, not kafka."],
])("%j is rejected", (raw, message) => {
  const parsed = parseUpOptions(raw);
  expect(parsed.ok ? "" : parsed.message).toContain(message);
});

test.each(["127.0.0.1", "127.1.2.3", "localhost", "::1"])(
  "--host %s is loopback and does not need --insecure",
  (host) => {
    expect(parseUpOptions({ host }).ok).toBe(true);
  },
);

test("--rack-per-broker takes an optional prefix", () => {
  expect(parseUpOptions({ rackPerBroker: true })).toMatchObject({ value: { rackPrefix: "rack-" } });
  expect(parseUpOptions({ rackPerBroker: "zone" })).toMatchObject({ value: { rackPrefix: "zone" } });
});

test("--allowed-host and --path-prefix are normalized", () => {
  expect(parseUpOptions({ allowedHost: ["Kafka.Example.org", "kafka"], pathPrefix: "/ops/kafka/" })).toMatchObject({
    value: { httpAccess: { allowedHosts: ["kafka.example.org", "kafka"], pathPrefix: "/ops/kafka" } },
  });
});

test("--allow-origin normalizes a URL copied from a browser", () => {
  const allowOrigin = ["http://localhost:5173/", "https://Shop.example.org:443"];
  expect(parseUpOptions({ allowOrigin })).toMatchObject({
    value: { httpAccess: { allowedOrigins: ["http://localhost:5173", "https://shop.example.org"] } },
  });
});

test("--insecure allows any host", () => {
  expect(parseUpOptions({ host: "0.0.0.0", insecure: true }).ok).toBe(true);
});
