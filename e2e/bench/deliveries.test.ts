import { expect, test } from "vitest";
import { Deliveries, recordText } from "./web/deliveries.ts";

test("a duplicate does not make up for a missing delivery", () => {
  const deliveries = new Deliveries({ subscribers: 2, isKeyed: false });
  const [first, second] = [recordText(deliveries.add(0)), recordText(deliveries.add(0))];
  deliveries.receive(0, first + second, 1);
  deliveries.receive(1, first + first, 1);
  expect([deliveries.missing, deliveries.wrong]).toEqual([1, 2]);
});

test("a record for another key, or one that was never sent, is wrong", () => {
  const deliveries = new Deliveries({ subscribers: 2, isKeyed: true });
  const text = recordText(deliveries.add(0));
  deliveries.receive(1, text + recordText(7), 1);
  deliveries.receive(0, text, 1);
  expect([deliveries.missing, deliveries.wrong]).toEqual([0, 2]);
});
