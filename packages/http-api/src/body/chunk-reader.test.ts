import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { ChunkReader } from "./chunk-reader.ts";

const IDLE_MS = 20;

function reader(source: PassThrough): ChunkReader {
  const made: ChunkReader = new ChunkReader(source, IDLE_MS, () => made.fail(new Error("silence")));
  return made;
}

test("buffered data needs no listener, and next() waits for more data or the end", async () => {
  const source = new PassThrough();
  const read = reader(source);
  source.write("one");
  expect(read.take()?.toString()).toBe("one");
  expect(source.listenerCount("readable")).toBe(0);
  const next = read.next();
  source.write("two");
  expect((await next)?.toString()).toBe("two");
  source.end("three");
  expect((await read.next())?.toString()).toBe("three");
  expect(await read.next()).toBeNull();
  read.stop();
  expect(source.listenerCount("readable")).toBe(0);
});

test("idle timeouts and stream errors affect only a waiting reader", async () => {
  const source = new PassThrough();
  const read = reader(source);
  source.write("one");
  await read.next();
  await expect(read.next()).rejects.toThrow("silence");
  const broken = new PassThrough();
  const waits = reader(broken).next();
  broken.destroy(new Error("cut off"));
  await expect(waits).rejects.toThrow("cut off");
  await expect(reader(broken).next()).rejects.toThrow("cut off");
});

test("data buffered before a failure is still returned", async () => {
  const source = new PassThrough();
  const read = reader(source);
  source.write("one");
  read.fail(new Error("no more"));
  expect((await read.next())?.toString()).toBe("one");
  await expect(read.next()).rejects.toThrow("no more");
});
