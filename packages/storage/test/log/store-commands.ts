/** The commands that fast-check generates and shrinks to drive a store through a random history. */
import * as fc from "fast-check";
import { descriptorOf } from "./store-driver.ts";

export const DESCRIPTORS = [descriptorOf(0), descriptorOf(1), descriptorOf(2, "compact:-1:-1")];
const part = { log: fc.nat(DESCRIPTORS.length - 1), pick: fc.nat(1000) };

export const commands = fc.array(
  fc.oneof(
    {
      weight: 10,
      arbitrary: fc.record({
        ...part,
        do: fc.constant("append" as const),
        records: fc.integer({ min: 1, max: 3 }),
        hole: fc.nat(9),
        newEpoch: fc.nat(5),
      }),
    },
    { weight: 3, arbitrary: fc.record({ ...part, do: fc.constant("truncate" as const) }) },
    {
      weight: 1,
      arbitrary: fc.record({
        ...part,
        do: fc.constantFrom("truncate-unclean" as const, "begin-anew" as const, "recreate" as const),
      }),
    },
    {
      weight: 4,
      arbitrary: fc.record({ ...part, do: fc.constantFrom("high-watermark" as const, "log-start" as const) }),
    },
    {
      weight: 4,
      arbitrary: fc.record({ ...part, do: fc.constant("compact" as const), fates: fc.nat(), last: fc.nat() }),
    },
    { weight: 1, arbitrary: fc.record({ ...part, do: fc.constantFrom("epoch-start" as const, "vote" as const) }) },
    { weight: 10, arbitrary: fc.record({ ...part, do: fc.constantFrom("writes" as const, "step" as const) }) },
    { weight: 5, arbitrary: fc.record({ ...part, do: fc.constantFrom("read" as const, "find" as const) }) },
    { weight: 2, arbitrary: fc.record({ ...part, do: fc.constant("commit" as const) }) },
    { weight: 1, arbitrary: fc.record({ ...part, do: fc.constantFrom("crash" as const, "restart" as const) }) },
  ),
  { maxLength: 80, size: "max" },
);
export type Command = typeof commands extends fc.Arbitrary<(infer C)[]> ? C : never;
