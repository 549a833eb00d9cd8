import { expect, test } from "vitest";
import { FreeSpace } from "./free-space.ts";
import { settleOptions } from "../options.ts";

test("a disk that hangs is asked once how much room it has", async () => {
  const answers: (() => void)[] = [];
  const ask = () =>
    new Promise<{ blocks: number; bavail: number; bsize: number }>((resolve) => {
      answers.push(() => resolve({ blocks: 100, bavail: 50, bsize: 4096 }));
    });
  const free = new FreeSpace(settleOptions({ dir: "/data", durability: "fsync", ballastBytes: 0 }), () => {}, ask);
  const looks = [free.look(), free.look()];
  free.noteFull();
  expect(answers).toHaveLength(1);
  answers[0]!();
  await Promise.all(looks);
  expect(free.freeBytes).toBe(50 * 4096);
  void free.look();
  expect(answers).toHaveLength(2);
});
