import type { GroupEvent } from "@vitrine/api";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { expect, test } from "vitest";
import { ViewEngine } from "../../test/view-engine.ts";
import { ExpiredMembers } from "./expired-members.ts";

test.each([
  ["no heartbeat within its session timeout", "session-timeout"],
  ["left; client reason: consumer poll timeout has expired.", "processing-timeout"],
  ["left; client reason: the client did not poll for 10 s (max_poll_interval_ms)", "processing-timeout"],
  ["left; client reason: the consumer is being closed", undefined],
])("PB36: whether a member has expired if the reason is %j", (reason, expiry) => {
  const live = new LiveCluster({ engine: new ViewEngine(), version: "t", run: "r" });
  const expired = new ExpiredMembers();
  expired.update(live);
  live.publish([{ type: "group", group: "billing", change: "member-left", member: "m", reason } as GroupEvent]);
  expired.update(live);
  expect(expired.of("m")).toBe(expiry);
});
