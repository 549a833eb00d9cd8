import { expect, test } from "vitest";
import { LogHost } from "../../test/log-host.ts";
import { EchoedWrites } from "./echoed-writes.ts";

type Run = [echoId: number, fromOffset: number, endOffset: number];

test.each<[Run, Run, boolean]>([
  [[1, 20, 30], [1, 10, 30], true],
  [[1, 20, 30], [1, 9, 30], false],
  [[1, 20, 30], [1, 10, 31], false],
  [[1, 20, 30], [2, 10, 30], false],
  [[1, 21, 30], [1, 10, 30], false],
  [[2, 20, 30], [1, 10, 30], false],
  [[2, 20, 30], [2, 20, 30], true],
  [[1, 20, 300], [1, 10, 266], true],
  [[1, 20, 300], [1, 10, 267], false],
])(
  "after process 1 wrote 10 to 19, and then the write %j, the fetch %j may wait: %s (B111)",
  (write, fetch, mayWait) => {
    const [echoed, partition] = [new EchoedWrites(), new LogHost().add(0)];
    expect(echoed.covers(partition, ...fetch)).toBe(false);
    echoed.add(partition, 1, 10, 20);
    echoed.add(partition, ...write);
    expect(echoed.covers(partition, ...fetch)).toBe(mayWait);
  },
);
