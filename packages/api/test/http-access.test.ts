import { expect, test } from "vitest";
import { readHostName, readOrigin, readOriginRule, readPathPrefix } from "../src/index.ts";

test.each([
  ["Kafka.Example.org", "kafka.example.org"],
  ["10.0.0.7", "10.0.0.7"],
  ["[FD00::1]", "[fd00::1]"],
  ["localhost", "localhost"],
  ["https://kafka.example.org", null],
  ["kafka.example.org:8443", null],
  ["kafka.example.org/kafka", null],
  [".example.org", null],
  ["*.example.org", null],
  ["*", null],
  ["", null],
])("host name %s", (text, name) => expect(readHostName(text)).toBe(name));

test.each([
  ["http://localhost:5173", "http://localhost:5173"],
  ["https://Shop.Example.org/", "https://shop.example.org"],
  ["https://shop.example.org:443", "https://shop.example.org"],
  ["http://shop.example.org:443", "http://shop.example.org:443"],
  ["http://[::1]:3000", "http://[::1]:3000"],
  ["shop.example.org", null],
  ["https://shop.example.org/page", null],
  ["https://*.example.org", null],
  ["https://me@shop.example.org", null],
  ["http://localhost:70000", null],
  ["*", null],
  ["null", null],
  ["", null],
])("origin %s", (text, origin) => expect(readOrigin(text)).toBe(origin));

test.each([
  ["/kafka", "/kafka"],
  ["/kafka/", "/kafka"],
  ["/ops/kafka", "/ops/kafka"],
  ["/", ""],
  ["", ""],
  ["kafka", null],
  ["//evil.example", null],
  ["/..", null],
  ["/a b", null],
  ["/kafka?x", null],
  ['/"><script>', null],
])("path prefix %s", (text, path) => expect(readPathPrefix(text)).toBe(path));

test.each([
  ["https://*.Example.org:443/", "https://*.example.org"],
  ["Admin:http://*.localhost:5173", "admin:http://*.localhost:5173"],
  ["admin:tauri://", "admin:tauri://localhost"],
  ["records:http://*.localhost:5173", "http://*.localhost:5173"],
  ["capacitor://localhost", "capacitor://localhost"],
  ["tauri://", "tauri://localhost"],
  ["chrome-extension://abcdef", "chrome-extension://abcdef"],
  ["moz-extension://*", "moz-extension://*"],
  ...[
    "*",
    "null",
    "admin:",
    "records:admin:https://example.org",
    "file://",
    "https://",
    "https://*",
    "https://*.org",
    "https://*example.org",
    "https://a.*.example.org",
    "https://*.*.example.org",
    "http://*.0.0.1",
    "record:https://example.org",
  ].map((text): [string, null] => [text, null]),
])("origin rule %s", (text, rule) => expect(readOriginRule(text)).toBe(rule));
