import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ReceivingMemory, type Receiver } from "../../src/listener/receiving-memory.ts";

/** The sender of one request. The test controls how much it sends, and it sends only while it is read. */
class Sender implements Receiver {
  readonly name: string;
  readonly #memory: ReceivingMemory;
  receivedBytes: number | null = 0;
  hasMemory = false;
  isGone = false;

  constructor(memory: ReceivingMemory, name: string, sizeBytes: number) {
    this.#memory = memory;
    this.name = name;
    this.hasMemory = memory.take(this, sizeBytes);
  }

  resume(): void {
    this.hasMemory = true;
  }

  abort(): void {
    this.end();
  }

  end(): void {
    this.isGone = true;
    this.#memory.release(this);
  }
}

test("B70 a started request can finish, while the others wait unread and resume in order", () => {
  const memory = new ReceivingMemory(100);
  const senders = [60, 40, 50, 50].map((size, i) => new Sender(memory, String(i), size));
  expect(senders.map(({ hasMemory }) => hasMemory)).toEqual([true, true, false, false]);
  senders[1]!.end();
  expect(senders[2]!.hasMemory).toBe(false);
  senders[0]!.end();
  expect(senders.map(({ hasMemory }) => hasMemory)).toEqual([true, true, true, true]);
  expect(memory.hasWaiting).toBe(false);
});

test("B70 an empty pool admits a request that exceeds its size", () => {
  const memory = new ReceivingMemory(100);
  const huge = new Sender(memory, "huge", 500);
  const small = new Sender(memory, "small", 1);
  expect([huge.hasMemory, small.hasMemory]).toEqual([true, false]);
  huge.end();
  expect(small.hasMemory).toBe(true);
});

test("B71 a stalled sender is disconnected, but only while others wait and never while the broker pauses it", () => {
  const memory = new ReceivingMemory(100);
  const stalled = new Sender(memory, "stalled", 50);
  const held = new Sender(memory, "held", 50);
  held.receivedBytes = null;
  for (let tick = 0; tick < 30; tick++) if (memory.hasWaiting) memory.tick();
  expect(stalled.isGone).toBe(false);
  const next = new Sender(memory, "next", 50);
  for (let tick = 0; tick < 30 && memory.hasWaiting; tick++) memory.tick();
  expect([stalled.isGone, held.isGone, next.hasMemory]).toEqual([true, false, true]);
});

test("B71 a slow sender that makes progress is not disconnected", () => {
  const memory = new ReceivingMemory(100);
  const slow = new Sender(memory, "slow", 100);
  const next = new Sender(memory, "next", 100);
  for (let tick = 0; tick < 30; tick++) {
    slow.receivedBytes! += 64 * 1024;
    memory.tick();
  }
  expect([slow.isGone, next.hasMemory]).toEqual([false, false]);
});

test("B70 smaller requests overtake a waiting larger one, up to the size of the pool", () => {
  const memory = new ReceivingMemory(100);
  const first = new Sender(memory, "first", 60);
  const large = new Sender(memory, "large", 90);
  for (let i = 0; i < 10; i++) {
    const small = new Sender(memory, "small", 10);
    expect(small.hasMemory).toBe(true);
    small.end();
  }
  expect(new Sender(memory, "late", 10).hasMemory).toBe(false);
  first.end();
  expect(large.hasMemory).toBe(true);
});

test("B70 B71 with random arrivals and stalls, the limit holds and every active sender completes", async () => {
  const request = fc.record({ sizeBytes: fc.integer({ min: 1, max: 100 }), stalls: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(request, { minLength: 1, maxLength: 30 }), (requests) => {
      const memory = new ReceivingMemory(100);
      const all = requests.map(({ sizeBytes, stalls }, i) => ({
        sizeBytes,
        stalls,
        sender: new Sender(memory, String(i), sizeBytes),
      }));
      for (let tick = 0; tick < 30 * 12; tick++) {
        const holding = all.filter(({ sender }) => sender.hasMemory && !sender.isGone);
        expect(holding.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)).toBeLessThanOrEqual(100);
        for (const { sender, stalls } of holding) if (!stalls) sender.end();
        if (memory.hasWaiting) memory.tick();
      }
      expect(all.every(({ sender, stalls }) => sender.hasMemory && (stalls || sender.isGone))).toBe(true);
    }),
  );
});
