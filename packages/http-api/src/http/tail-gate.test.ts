import { EventEmitter } from "node:events";
import { UNSECURED } from "@vitrine/http-server";
import type { FastifyReply } from "fastify";
import { expect, test } from "vitest";
import { rejectionOf } from "../../test/rejection.ts";
import { TailGate } from "./tail-gate.ts";

const request = { identity: UNSECURED, principal: UNSECURED.principal };
const replyOf = (destroyed = false) =>
  ({ request, raw: Object.assign(new EventEmitter(), { destroyed }) }) as unknown as FastifyReply;

test("a signal is aborted when its client or the server closes, or has closed", () => {
  const closing = new AbortController();
  const gate = new TailGate(1, closing.signal);
  const replies = [replyOf(), replyOf(), replyOf(true)];
  const signals = replies.map((reply) => gate.signalOf(reply));
  replies[1]!.raw.emit("close");
  expect(signals.map(({ aborted }) => aborted)).toEqual([false, true, true]);
  closing.abort();
  expect([signals[0]!.aborted, gate.signalOf(replyOf()).aborted]).toEqual([true, true]);
});

test("a response holds its slot until it ends, also with an error", async () => {
  const gate = new TailGate(1, new AbortController().signal);
  const held = gate.hold(replyOf(), () => gate.count(replyOf(), async () => {}));
  expect([gate.open, gate.replies.size]).toEqual([1, 1]);
  expect([(await rejectionOf(held))?.status, gate.open, gate.replies.size]).toEqual([503, 0, 0]);
});
