import { errorCode } from "@vitrine/core";
import type { CallOptions, CallResult } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { Admin } from "./admin.ts";
import { fakeEngine } from "../../test/fake-engine.ts";

/** One broker whose requests end with these results, in order. */
function scripted(results: CallResult<unknown>[]): Admin {
  return new Admin(
    fakeEngine({
      call: async () => results.shift(),
      brokers: () => [{ id: 1, fenced: false }],
      topic: () => ({ partitions: [{ leader: 1 }] }),
      onMetadata: (listener: () => void) => (queueMicrotask(listener), () => {}),
    }),
  );
}

const response = (body: object): CallResult<unknown> => ({ ok: true, servedBy: 1, body });

test("deleteRecords sends no retry once beforeAttempt throws", async () => {
  const deleted = response({ topics: [{ partitions: [{ errorCode: errorCode("NONE"), lowWatermark: 5 }] }] });
  const results: CallResult<unknown>[] = [{ ok: false, reason: "refused" }, deleted];
  const beforeAttempt = () => {
    if (results.length === 1) throw new Error("recreated");
  };
  const deletion = scripted(results).deleteRecords({ topic: "t", partition: 0 }, 5, { beforeAttempt });
  await expect(deletion).rejects.toThrow("recreated");
  expect(results).toEqual([deleted]);
});

test("a group that is not a classic one does not exist on brokers without ConsumerGroupDescribe", async () => {
  const coordinator = response({ coordinators: [{ errorCode: 0, nodeId: 1 }] });
  const dead = response({ groups: [{ errorCode: 0, groupState: "Dead" }] });
  const admin = scripted([coordinator, dead, { ok: false, reason: "unserved" }]);
  expect(await admin.findGroup("g")).toBeNull();
});

test.each([[[1]], [[1, 2]]])("the last of the brokers %j may take 5 s to respond", async (ids) => {
  const targets: unknown[] = [];
  const admin = new Admin(
    fakeEngine({
      selfId: null,
      controllerId: () => 1,
      brokers: () => ids.map((id) => ({ id, fenced: false })),
      call: async (_apiKey: number, _body: unknown, { to, timeoutMs }: CallOptions) => {
        targets.push(to);
        return timeoutMs < 5_000
          ? { ok: false, reason: "timeout" }
          : response({ results: [{ errorCode: 0, configs: [] }] });
      },
    }),
  );
  expect(await admin.describeConfigs({ type: "topic", name: "t" })).toEqual([]);
  expect(targets).toEqual(ids.map((node) => ({ node })));
});
