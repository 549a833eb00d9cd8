import { expect, test } from "vitest";
import { serve } from "./harness.ts";

test("leader epochs are listed newest first, with their start offsets", async () => {
  const { engine, send } = await serve();
  await send("PUT", "/topics/led", { partitions: 2 });
  const write = async (count: number) => {
    for (let i = 0; i < count; i++) await send("POST", "/topics/led/partitions/1/values", "x");
  };
  await write(3);
  engine.setLeader("led", 1, 1);
  await write(2);
  engine.setLeader("led", 1, 2);
  engine.setLeader("led", 1, 3);
  await write(1);
  const { status, json } = await send("GET", "/topics/led/epochs?partitions=1");
  expect(status).toBe(200);
  const epochs = [
    { epoch: 3, start_offset: 5, end_offset: 6 },
    { epoch: 1, start_offset: 3, end_offset: 5 },
    { epoch: 0, start_offset: null, end_offset: 3 },
  ];
  expect(json).toEqual({ data: [{ partition: 1, leader: 3, leader_epoch: 3, epochs }], next: null });
  expect((await send("GET", "/topics/led/epochs?partitions=1&last=2")).json).toMatchObject({
    data: [{ epochs: epochs.slice(0, 2) }],
  });
  expect((await send("GET", "/topics/led/epochs")).json).toMatchObject({ data: [{ epochs: [] }, { epochs }] });
});

test("epochs are null for a leaderless partition, and an error for an unknown one", async () => {
  const { engine, send } = await serve();
  await send("PUT", "/topics/led", { partitions: 1 });
  engine.setLeader("led", 0, -1);
  expect((await send("GET", "/topics/led/epochs")).json).toMatchObject({ data: [{ leader: -1, epochs: null }] });
  expect((await send("GET", "/topics/led/epochs?partitions=7")).status).toBe(404);
  expect((await send("GET", "/topics/led/epochs?partitions=a")).status).toBe(422);
});
