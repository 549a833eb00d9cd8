import { expect, test } from "vitest";
import { formatCursor } from "./cursor.ts";
import { Subscription, type ViewStatus } from "./subscription.ts";

const view: ViewStatus = {
  build: {},
  identity: "a",
  completeAtMs: 900,
  offsets: [9, 9],
  tombstonesFrom: [4, 0],
  isCurrent: true,
};
test.each([
  [[4, 0], 500, { type: "read", from: [4, 0] }],
  [[9], 500, { type: "read", deletionsFrom: [9, 0] }],
  [[9, 9], 500, { type: "caught-up", cursor: formatCursor(view) }],
  [[3, 9], 500, { type: "reset", reason: "cursor_expired" }],
  [[9, 9], 499, { type: "reset", reason: "cursor_expired" }],
  [[9, 10], 500, { type: "reset", reason: "table_changed" }],
])("XV13 the cursor %j from time %i", (offsets, completeAtMs, action) => {
  expect(new Subscription(view, formatCursor({ identity: "a", completeAtMs, offsets }), 500).next(view)).toMatchObject(
    action,
  );
});

test("XV13 XV14 a subscriber is notified when the view is stale, and reset when it falls behind the tombstones", () => {
  const subscription = new Subscription(view, formatCursor(view), 0);
  const stale = { ...view, isCurrent: false };
  const pruned = { ...view, offsets: [20, 9], tombstonesFrom: [10, 0] };
  const actions = [view, view, stale, stale, view, null, null, pruned, pruned].map(
    (status) => subscription.next(status).type,
  );
  expect(actions.join(" ")).toBe("caught-up wait stale wait caught-up stale wait reset read");
});

test.each([
  [true, "caught-up read"],
  [false, "read read"],
])("XV12 the table grows while its last page is sent (view is current: %s)", (isCurrent, expected) => {
  const subscription = new Subscription(view, null, 0);
  subscription.advance(view.offsets, { ...view, isCurrent });
  const grown = { ...view, offsets: [10, 9] };
  expect([grown, grown].map((status) => subscription.next(status).type).join(" ")).toBe(expected);
});
