import {
  ApiKey,
  newAddPartitionsToTxnResponse,
  newEndTxnResponse,
  newFindCoordinatorResponse,
  newInitProducerIdResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { serve } from "./harness.ts";

test("an abort waits for in-flight batches, which would otherwise leave a hanging transaction", async () => {
  const { engine, send } = await serve();
  engine.create("t", 2);
  const responses = new Map<number, object>([
    [ApiKey.FindCoordinator, newFindCoordinatorResponse({ nodeId: 1 })],
    [ApiKey.InitProducerId, newInitProducerIdResponse({ producerId: 7, producerEpoch: 0 })],
    [ApiKey.AddPartitionsToTxn, newAddPartitionsToTxnResponse()],
    [ApiKey.EndTxn, newEndTxnResponse()],
  ]);
  const ends: number[] = [];
  const call = engine.call.bind(engine);
  engine.call = async (apiKey, body, options) => {
    if (apiKey === ApiKey.EndTxn) ends.push(engine.batches("t", 1).length);
    const response = responses.get(apiKey);
    return response === undefined ? call(apiKey, body, options) : { ok: true, body: response as never, servedBy: 1 };
  };
  const rejected = Promise.withResolvers<void>();
  engine.faults.set("t-0", { error: "INVALID_RECORD" });
  engine.holds.set("t-1", rejected.promise);
  const records = [0, 1].map((partition) => ({ topic: "t", partition, value: "x" }));
  const response = send("POST", "/transactions:run", { records });
  await expect.poll(() => engine.calls.filter(({ apiKey }) => apiKey === ApiKey.Produce).length).toBe(2);
  // Gives the rejection ample time to arrive.
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
  rejected.resolve();
  expect((await response).json).toMatchObject({ kafka_error: "INVALID_RECORD", side_effects: "none" });
  expect(ends).toEqual([1]);
});
