import { Writable } from "node:stream";
import { expect, test, vi } from "vitest";
import { stopClock } from "../../test/stopped-clock.ts";
import { MessageWriter } from "./message-writer.ts";
import { UnsentBytes } from "./unsent-bytes.ts";

class LineWriter extends MessageWriter {
  readonly encode = (text: string) => Buffer.from(`${text}\n`);
  readonly isOpen = true;
  readonly isOneWay = false;
  close(): void {}
}

test("on request, every message follows a clock that is less than a second old, in the same write (AV11)", () => {
  stopClock();
  const startMs = performance.now();
  const writes: string[] = [];
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      writes.push(chunk.toString().replace(/\{"t":"heartbeat","clock_ms":(\d+)\}/, (_, ms) => `@${ms - startMs}`));
      done();
    },
  });
  const writer = new LineWriter(stream, new UnsentBytes());
  const sendAfter = (ms: number, text: string) => {
    vi.advanceTimersByTime(ms);
    writer.send(text);
  };
  sendAfter(0, "a");
  writer.showClock();
  sendAfter(0, "b");
  writer.showClock();
  sendAfter(999, "c");
  sendAfter(1, "d");
  vi.advanceTimersByTime(5_000);
  writer.sendBoth("e", "f");
  expect(writes).toEqual(["a\n", "@0\nb\n", "c\n", "@1000\nd\n", "@6000\ne\nf\n"]);
  sendAfter(1_000, "x".repeat(2_000_000));
  expect([writes.at(-2), writes.at(-1)!.length]).toEqual(["@7000\n", 2_000_001]);
});
