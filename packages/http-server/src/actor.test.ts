import { type Actor, ANONYMOUS } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import { actorHeaders, actorOf, isForwarded } from "./actor.ts";

const ACTOR: Actor = { principal: "User:dana", via: "console", address: "192.0.2.1", software: "firefox" };
const LOCAL = { remoteAddress: "::1", localAddress: "::1" };
const requestOf = (headers: object, socket: object, method = "none") =>
  ({ identity: { method }, principal: ANONYMOUS, headers, socket }) as FastifyRequest;

test.each([
  ["none", {}, LOCAL, true],
  ["none", {}, { ...LOCAL, remoteAddress: "::2" }, false],
  ["none", {}, {}, false],
  ["none", { "vitrine-actor": "not JSON" }, LOCAL, false],
  ["password", { authorization: "VitrineNode a" }, LOCAL, false],
  ["node", { authorization: "VitrineNode a" }, {}, true],
  ["node", { authorization: "Bearer a" }, LOCAL, false],
  ["node", {}, LOCAL, false],
])("a caller with the method %s, %j and %j may forward a request: %s (HS6)", (method, headers, socket, expected) => {
  expect(isForwarded(requestOf({ ...actorHeaders(ACTOR), ...headers }, socket, method))).toBe(expected);
});

test("only a node can name another principal (HS6)", () => {
  expect(actorOf(requestOf(actorHeaders(ACTOR), LOCAL))).toEqual({ ...ACTOR, principal: "User:ANONYMOUS" });
});

test.each([
  [actorHeaders(undefined), undefined, { via: "http", address: null, software: null }],
  [{ "user-agent": "x".repeat(201) }, "::ffff:192.0.2.1", { address: "192.0.2.1", software: "x".repeat(200) }],
  [{ "sec-fetch-site": "same-origin" }, "::ffff:1:2", { via: "console", address: "::ffff:1:2" }],
])("a direct caller is named by its headers and address (%#)", (headers, remoteAddress, actor) => {
  expect(actorOf(requestOf(headers, { remoteAddress }))).toMatchObject(actor);
});
