/** The rules for request headers, with examples from RFC 9110 and the CloudEvents HTTP binding. */
import type { FastifyRequest } from "fastify";
import { acceptsGzip, matchesTag } from "@vitrine/http-server";
import { expect, test } from "vitest";
import { attributesIn, attributesOut, eventsOfBatch } from "./cloud-events.ts";
import { checkIfMatch, tagOf } from "./if-match.ts";
import { negotiate } from "./negotiation.ts";

const requestWith = (headers: FastifyRequest["headers"]) => ({ headers }) as FastifyRequest;

test.for([
  // The table of RFC 9110, 8.8.3.2.
  ['W/"1"', 'W/"1"', false, true],
  ['W/"1"', 'W/"2"', false, false],
  ['W/"1"', '"1"', false, true],
  ['"1"', 'W/"1"', false, true],
  ['"1"', '"1"', true, true],
  ['"1", "a,b", "3"', '"a,b"', true, true],
  ['"1", "2"', '"3"', false, false],
  [" * ", '"1"', true, true],
  ["*", null, false, false],
] as const)("the tags %s match %s: strongly %s, weakly %s", ([header, current, strong, weak]) => {
  expect([matchesTag(header, current, "strong"), matchesTag(header, current, "weak")]).toEqual([strong, weak]);
});

test("If-Match compares strongly, and a failure carries the current tag", () => {
  const [current, other] = [tagOf([1, 2]), tagOf([2, 1])];
  const check = (wanted?: string) => () => checkIfMatch(requestWith({ "if-match": wanted }), current, "the offsets");
  for (const wanted of [undefined, `${other}, ${current}`]) expect(check(wanted)).not.toThrow();
  for (const wanted of [other, `W/${current}`])
    expect(check(wanted)).toThrow(
      expect.objectContaining({ problem: expect.objectContaining({ status: 412, etag: current }) }),
    );
});

test("gzip is used if the client gives it a weight above 0", () => {
  const accepted = ["gzip", "br, GZIP", "br;q=0, gzip;q=0.5", "gzip; q=0.001", "*"];
  const rejected = ["", "br", "gzip;q=0", "gzip;q=0.00, br", "x-gzip2", "*, gzip;q=0"];
  expect([...accepted, ...rejected].filter((value) => acceptsGzip(requestWith({ "accept-encoding": value })))).toEqual(
    accepted,
  );
});

test("a named type takes precedence over the parameter, and that over a wildcard", () => {
  const offered = ["application/json", "text/csv", "text/plain"];
  expect(negotiate(undefined, undefined, offered)).toBe("application/json");
  expect(negotiate("text/plain", "text/csv", offered)).toBe("text/plain");
  expect(negotiate("*/*", "text/csv", offered)).toBe("text/csv");
  expect(() => negotiate("image/png", undefined, offered)).toThrow("image/png");
});

test("CloudEvents attributes are percent-encoded in HTTP, and UTF-8 in Kafka", () => {
  // The subject is the example of the binding's section 3.1.3.2.
  const http = { "ce-specversion": "1.0", "ce-subject": "Euro%20%E2%82%AC%20%F0%9F%98%80", "ce-id": "%22%25%0A" };
  const kafka = Object.entries({ ce_specversion: "1.0", ce_subject: "Euro € 😀", ce_id: '"%\n' }).map(
    ([key, text]) => ({
      key,
      value: Buffer.from(text),
    }),
  );
  expect(attributesIn({ ...http, "content-type": "text/plain" })).toEqual(kafka);
  expect(attributesIn({ "ce-id": String.raw`"a \"b\" %c3%a9"` })).toEqual([
    { key: "ce_id", value: Buffer.from('a "b" é') },
  ]);
  const others = ["ce_datacontenttype", "trace", "ce_Upper"].map((key) => ({ key, value: Buffer.from("x") }));
  expect(Object.fromEntries(attributesOut([...others, ...kafka]))).toEqual(http);
  expect(attributesOut(kafka.slice(1)).size).toBe(0);
  const { events } = eventsOfBatch(Buffer.from(' [{"id":"]"}, {"id":2} ]'));
  expect(events.map((event) => Buffer.from(event).toString())).toEqual(['{"id":"]"}', '{"id":2}']);
  expect(() => eventsOfBatch(Buffer.from("[{},{},3]"))).toThrow("/2 is not a valid event");
});
