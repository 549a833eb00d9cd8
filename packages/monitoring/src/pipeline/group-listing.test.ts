import { Admin } from "@vitrine/kafka-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { GroupListing } from "./group-listing.ts";

test("among many groups, a poll lists only the queues, unless it needs Connect's groups", async () => {
  const node = await startBroker();
  onTestFinished(() => node.stop());
  const admin = new Admin(node.engine);
  await admin.createTopic({ name: "t", partitions: 1, replicationFactor: 1, configs: {} });
  const offsets = [{ topic: "t", partition: 0, offset: 0, leaderEpoch: -1, metadata: "" }];
  await admin.alterOffsets("connect-sink", offsets);
  await Promise.all(Array.from({ length: 199 }, (_, index) => admin.alterOffsets(`old-${index}`, offsets)));
  const nowMs = performance.now();
  using _clock = vi.spyOn(performance, "now").mockReturnValue(nowMs);
  using listGroups = vi.spyOn(Admin.prototype, "listGroups");
  const listing = new GroupListing(node.engine);
  for (const needsConnect of [false, false, true])
    expect((await listing.read({ needsConnect })).groups).toMatchObject([{ group: "connect-sink" }]);
  expect(listGroups.mock.settledResults.map(({ value }) => value.groups.length)).toEqual([200, 0, 200]);
});
