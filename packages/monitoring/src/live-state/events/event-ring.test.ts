import { describe, expect, test } from "vitest";
import { EventRing } from "./event-ring.ts";

describe("the event ring", () => {
  const event = (index: number) =>
    ({ type: "controller", controller: index, from: 0, epoch: 1, has_quorum: true }) as const;
  const position = (offset: number) => ({ offset: offset as never, epoch: 1 });

  test("a cursor of this run resumes exactly, and an evicted one gets a gap", () => {
    const ring = new EventRing({ run: "a", position: position(0), capacity: 10 });
    const cursors = [ring.cursor];
    for (let i = 1; i <= 40; i++) {
      ring.advance(position(i));
      cursors.push(ring.push(event(i), i).next);
    }
    expect(ring.resume(cursors[39]!)).toEqual({ index: 39, gap: null });
    expect(ring.resume(cursors[0]!)).toMatchObject({ gap: "expired" });
    expect(ring.resume("-3")).toEqual({ index: 37, gap: null });
    expect(ring.resume("earliest")).toEqual({ index: ring.begin, gap: null });
    expect(ring.resume("nonsense")).toBeNull();
  });

  test("another gateway's cursor resumes by metadata offset, without a gap", () => {
    const here = new EventRing({ run: "here", position: position(0) });
    const there = new EventRing({ run: "there", position: position(0) });
    for (let i = 1; i <= 5; i++) {
      here.advance(position(i));
      here.push(event(i), i);
    }
    there.advance(position(3));
    const { next } = there.push(event(3), 3);
    expect(here.resume(next)).toEqual({ index: 3, gap: null });
    there.advance(position(99));
    expect(here.resume(there.push(event(9), 9).next)).toMatchObject({ gap: "restarted" });
  });
});
