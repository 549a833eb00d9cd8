import type { LogRecord } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import type { RequestContext } from "../options.ts";
import { inFormatEach } from "./decoded-records.ts";

test("records of several topics are decoded with one registry call per topic", async () => {
  const requested: [topic: string, values: number][] = [];
  const context = {
    schemas: () =>
      Promise.resolve({
        decode(topic: string, values: readonly Uint8Array[]) {
          requested.push([topic, values.length]);
          return Promise.resolve(values.map((value) => ({ fault: `${topic} ${value[1]}` })));
        },
      }),
  } as unknown as RequestContext;
  const found = [1, 2, 3, 4].map((byte) => ({
    topic: byte % 2 === 0 ? "even" : "odd",
    record: { key: null, headers: [], value: Uint8Array.of(0, byte) } as unknown as LogRecord,
  }));
  const read = await inFormatEach(context, "", "schema", found);
  expect(read.map(({ record }) => (record as { schemaError?: string }).schemaError)).toEqual([
    "odd 1",
    "even 2",
    "odd 3",
    "even 4",
  ]);
  expect(requested).toEqual([
    ["odd", 2],
    ["even", 2],
  ]);
});
