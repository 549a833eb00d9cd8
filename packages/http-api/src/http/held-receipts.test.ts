import { kafkaProblem } from "@vitrine/api";
import type { FastifyRequest } from "fastify";
import { expect, test, vi } from "vitest";
import { problemFrom } from "../../test/write-fixtures.ts";
import { throwIfInterrupted } from "../body/read-body.ts";
import { HeldReceipts } from "./held-receipts.ts";
import { Totals } from "../writing/produce/totals.ts";

const at = (offset: number) => ({ partition: 0, offset, timestamp: null });

function setUp() {
  const request = { headers: {}, raw: { socket: {} } } as FastifyRequest;
  const output = Object.assign(new Totals(), { isFull: false, start: vi.fn<() => void>() });
  const held = new HeldReceipts(request, output);
  const failAll = () => {
    held.status.rejected(kafkaProblem("NOT_ENOUGH_REPLICAS", "one left"));
    held.flush();
    return problemFrom(() => throwIfInterrupted(request.raw));
  };
  return { held, output, failAll };
}

test("a full buffer starts the response, and a later failure ends the upload (UP5, UP6)", async () => {
  const { held, output, failAll } = setUp();
  held.written(0, at(0));
  held.flush();
  await held.room();
  expect(output.start).not.toHaveBeenCalled();
  output.isFull = true;
  await held.room();
  held.written(1, at(1));
  expect([await failAll(), held.isLive, held.status.taken]).toMatchObject([{ status: 503 }, true, 2]);
  expect(output.start).toHaveBeenCalledOnce();
  expect(held.summary.receipts()).toEqual([{ n: 0, partition: 0, offset: 0 }]);
});

test("an outage before the response stops the body, and records in flight still get receipts (UP2, UP4)", async () => {
  const { held, output, failAll } = setUp();
  expect([await failAll(), held.isLive]).toMatchObject([{ status: 503 }, false]);
  held.written(1, at(0));
  expect(held.summary.receipts()).toEqual([{ n: 1, partition: 0, offset: 0 }]);
  expect(output.start).not.toHaveBeenCalled();
});
