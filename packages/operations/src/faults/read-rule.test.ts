import { FAULT_LIMITS, type FaultBody } from "@vitrine/api";
import { expect, test } from "vitest";
import { describeRule, readRule, toFaultRule } from "./read-rule.ts";

const NO_SELECTORS = { via: null, topic: null, partition: null, group: null, clientId: null, transactionalId: null };
const EMPTY_RULE = { ...NO_SELECTORS, broker: null, delayMs: 0, responseDelayMs: 0, error: null, disconnect: null };

test.each<{ body: FaultBody; defaults: object; rule: object; text: string }>([
  {
    body: {
      request: "TxnOffsetCommit",
      topic: "orders",
      partition: 3,
      group: "billing",
      transactional_id: "transfer",
      client_id: "shop",
      broker: 5,
      delay_ms: 250,
      response_delay_ms: 2_000,
    },
    // Only Kafka clients send this request, so the rule needs no transport.
    defaults: {},
    rule: {
      request: "TxnOffsetCommit",
      topic: "orders",
      partition: 3,
      group: "billing",
      transactionalId: "transfer",
      clientId: "shop",
      broker: 5,
      delayMs: 250,
      responseDelayMs: 2_000,
    },
    text:
      "TxnOffsetCommit for orders-3 of group billing with transactional id transfer from client shop to broker 5: " +
      "delay by 250 ms and delay the response by 2 s",
  },
  {
    body: { request: "Produce", client_id: "shop", error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND", times: 3, skip: 2 },
    defaults: { via: "kafka", applied: true },
    rule: {
      request: "Produce",
      via: "kafka",
      clientId: "shop",
      error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
      isApplied: true,
    },
    text:
      "Produce from client shop over the Kafka protocol: take effect but fail with NOT_ENOUGH_REPLICAS_AFTER_APPEND, " +
      "3 times, after 2 requests",
  },
  {
    body: {
      request: "Fetch",
      topic: "payments",
      via: "http",
      disconnect: "after",
      share: 0.07,
      times: 1,
      expires_in_ms: 900,
    },
    defaults: { seed: 1 },
    rule: { request: "Fetch", via: "http", topic: "payments", disconnect: "after" },
    text: "Fetch for topic payments over HTTP: disconnect after it takes effect, for 7% of requests, once",
  },
  {
    body: { group: "billing", transactional_id: "transfer", count_only: true, share: 0.5, seed: 8 },
    defaults: { via: "kafka" },
    rule: {
      request: "",
      requests: ["FindCoordinator", "AddOffsetsToTxn", "TxnOffsetCommit"],
      via: "kafka",
      group: "billing",
      transactionalId: "transfer",
    },
    text:
      "Any request of group billing with transactional id transfer " +
      "over the Kafka protocol: only count, for 50% of requests",
  },
  {
    body: { outage: "refuse", broker: 2 },
    defaults: { via: "kafka" },
    rule: { request: "", via: "kafka", broker: 2, outage: "refuse", error: "LEADER_NOT_AVAILABLE" },
    text: "Outage of the Kafka ports of broker 2: connections are refused",
  },
])("FI2 $text", ({ body, defaults, rule, text }) => {
  const read = readRule(body);
  expect(read).toEqual({ expires_in_ms: FAULT_LIMITS.expiryMs, ...body, ...defaults });
  expect(toFaultRule(41, read)).toEqual({ id: 41, ...EMPTY_RULE, isApplied: false, ...rule });
  expect(describeRule(read)).toBe(text);
});

test.each<[object, string]>([
  [{ request: "produce", delay_ms: 1 }, '"produce" is not a request that a rule can select'],
  [{ request: "Fetch", group: "billing", delay_ms: 1 }, "Fetch requests cannot be selected by group"],
  [{ partition: 0, delay_ms: 1 }, "partition needs a topic"],
  [{ request: "AlterConfigs", topic: "orders", group: "billing", delay_ms: 1 }, "either a topic or a group"],
  [{ request: "JoinGroup", via: "websocket", delay_ms: 1 }, "not sent via websocket; use kafka or http"],
  [{ via: "http", broker: 2, delay_ms: 1 }, "via http can be selected only by topic, group"],
  [{ delay_ms: 0 }, "the rule has no effect"],
  [{ response_delay_ms: 1, count_only: true }, "count_only excludes"],
  [{ error: "NOT_CONTROLLER", disconnect: "after" }, "set either error or disconnect"],
  [{ error: "NONE" }, '"NONE" is not a Kafka error'],
  [{ error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND", applied: false }, "means that the batch was written"],
  [{ request: "Produce", error: "NOT_ENOUGH_REPLICAS", applied: true }, "Produce has no effect when it returns"],
  [{ delay_ms: 1, applied: true }, "applied needs an error"],
  [{ delay_ms: 1, seed: 4 }, "seed has no effect without share"],
])("FI2 rejects %j", (body, message) => expect(() => readRule(body)).toThrow(message));
