import type { ClientFrame } from "@vitrine/api";
import { expect, test } from "vitest";
import { around, scriptNetwork, tick } from "../test/scripted-network.ts";
import { FramePacer } from "./frame-pacer.ts";

scriptNetwork();

/** Two frames per second. Frames are written as their type and id. */
function create() {
  const sent: string[] = [];
  const pacer = new FramePacer(
    { kind: "websocket", send: (frame) => void sent.push(Object.values(frame).join(" ")), close() {} },
    2,
  );
  const add = (...frames: string[]) => {
    for (const [t, id] of frames.map((frame) => frame.split(" "))) pacer.add({ t, ...(id && { id }) } as ClientFrame);
  };
  return { pacer, add, take: () => sent.splice(0).join() };
}

test("credit keeps its place without counting, and independent frames do not wait (PC3)", async () => {
  const { pacer, add, take } = create();
  add("sub 1", "credit 1");
  await tick(400);
  add("sub 2", "sub 3", "credit 3", "produce 8", "pong", "cancel 9", "sub 4", "sub 5", "sub 6", "sub 7");
  expect(take()).toBe("sub 1,credit 1,sub 2,produce 8,pong,cancel 9");
  expect(await around(600, take)).toEqual(["", "sub 3,credit 3,sub 4"]);
  expect(await around(1_000, take)).toEqual(["", "sub 5,sub 6"]);
  pacer.stop();
  expect(await around(1_000, take)).toEqual(["", ""]);
});

test("closing a subscription that was not sent removes only its own frames (PC3)", async () => {
  const { add, take } = create();
  add("sub 1", "sub 2", "pause 1", "sub 3", "pause 3", "resume", "unsub 1", "unsub 3");
  await tick(2_000);
  expect(take()).toBe("sub 1,sub 2,pause 1,resume,unsub 1");
});
