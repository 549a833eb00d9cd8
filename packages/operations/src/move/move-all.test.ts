import { ZERO_UUID } from "@vitrine/core";
import { describe, expect, test } from "vitest";
import { expectSame } from "../../test/move/invariants.ts";
import { MemorySite } from "../../test/move/memory-site.ts";
import { DAY_MS } from "../../test/move/model.ts";
import { type RunOptions, runMove } from "../../test/move/run-move.ts";
import type { ModelSettings } from "../../test/move/site.ts";
import { Checkpoints } from "./checkpoints.ts";
import { OffsetMap } from "./offset-map.ts";
import { reconcileKeys } from "./reconcile.ts";
import { RelaxedSettings } from "./relaxed-settings.ts";

const COMPACTED = { "cleanup.policy": "compact" };
const LARGE_LIMIT = { "retention.bytes": "1000000000000" };
const CHECKPOINTS = "vitrine-move-source";

async function setUp(settings: ModelSettings = {}, count = 10, timestampMs = Date.now()) {
  const [source, target] = [new MemorySite("source"), new MemorySite("target")];
  let serial = 0;
  const records = (length: number) =>
    Array.from({ length }, () => ({ serial, key: `k${serial++}`, value: "v", timestampMs }));
  await source.createTopic("t", 1, settings);
  await source.produce("t", 0, records(count));
  const move = async (options?: RunOptions) => (await runMove(source, target, options))!;
  const expectMoved = async () => {
    expect(await move()).toMatchObject({ differences: [], behind: [] });
    await expectSame(source, target, "t");
  };
  /** The move must fail with this message, and leave the copy as it is. */
  const expectRejected = async (message: RegExp) => {
    const state = async () => [await target.describe("t"), await target.read("t", 0)];
    const before = await state();
    expect((await move()).differences).toEqual([expect.stringMatching(message)]);
    expect(await state()).toEqual(before);
  };
  const position = () => target.committed("billing", "t", 0);
  return { source, target, records, move, expectMoved, expectRejected, position };
}

describe("a copy that differs is reported and left unchanged", () => {
  test("an unrelated topic of the same name", async () => {
    const { source, target, records, expectRejected } = await setUp({ "retention.ms": "5" });
    await source.addPartitions("t", 2);
    await target.createTopic("t", 1, {});
    await target.produce("t", 0, records(1));
    await expectRejected(/t-0 has records at the target that do not match/);
  });

  test("another producer's aborted transaction at the offset of a pending batch", async () => {
    const { target, records, move, expectRejected } = await setUp({}, 2);
    await move({ atStep: (step) => (step === 4 ? "kill" : undefined) });
    expect((await target.read("t", 0)).end).toBe(0);
    await (
      await target.transact("t", 0, records(1))
    )(false);
    await expectRejected(/do not match/);
  });

  test.each([{}, LARGE_LIMIT])("records that the target has deleted, with %o", async (settings) => {
    const { target, expectMoved, expectRejected } = await setUp(settings);
    await expectMoved();
    await target.deleteRecords("t", 0, 4);
    await expectRejected(/the target has deleted 4 records of t-0/);
  });

  test("keys that the target has deleted far below its size limit", async () => {
    const { target, expectMoved, expectRejected } = await setUp({ "cleanup.policy": "compact,delete", ...LARGE_LIMIT });
    await expectMoved();
    await target.deleteRecords("t", 0, 4);
    await expectRejected(/lacks the latest value of 4 keys/);
  });

  test("more partitions than the source", async () => {
    const { target, expectMoved, expectRejected } = await setUp();
    await expectMoved();
    await target.addPartitions("t", 2);
    await expectRejected(/2 partitions at the target and 1 at the source/);
  });

  test("a source that is no longer compacted", async () => {
    const { source, expectMoved, expectRejected } = await setUp(COMPACTED);
    await expectMoved();
    await source.configure("t", {});
    await expectRejected(/compacted at the target but not at the source/);
  });

  test("a source topic that was deleted", async () => {
    const { source, expectMoved, expectRejected } = await setUp();
    await expectMoved();
    await source.deleteTopic("t");
    await expectRejected(/t was deleted at the source/);
  });

  test.each([{}, LARGE_LIMIT])("a source that was emptied after consumers moved, with %o", async (settings) => {
    const { source, target, expectMoved, expectRejected } = await setUp(settings);
    await expectMoved();
    await target.commit("billing", "t", 0, 3);
    await source.deleteRecords("t", 0, 10);
    await expectRejected(/the source has deleted 10 records of t-0, but the target keeps them/);
  });

  test("a compacted source that was emptied after consumers moved", async () => {
    const { source, target, expectMoved, expectRejected } = await setUp(COMPACTED);
    await expectMoved();
    await target.commit("billing", "t", 0, 3);
    await source.configure("t", {});
    await source.deleteRecords("t", 0, 10);
    await source.configure("t", COMPACTED);
    await expectRejected(/the source has deleted 10 keys of t-0, such as "k0", but the target keeps them/);
  });

  test.each([
    ["source", "retention.ms", "1000"],
    ["source", "retention.bytes", "1000"],
    ["source", "cleanup.policy", "compact"],
    ["target", "retention.ms", "-1"],
    ["target", "retention.ms", String(30 * DAY_MS)],
  ] as const)("a %s that got %s=%s after consumers moved", async (side, name, value) => {
    const both = await setUp({}, 10, Date.now() - DAY_MS);
    await both.expectMoved();
    await both.target.commit("billing", "t", 0, 3);
    await both[side].configure("t", { [name]: value });
    await both.expectRejected(new RegExp(`${name}=.* at the source.*consumers may already use`));
  });
});

describe("retention", () => {
  test.each(["delete", "compact,delete"])(
    "a size limit explains missing records only if it is reached: %s",
    async (policy) => {
      const { target, move, expectMoved } = await setUp({ "cleanup.policy": policy, "retention.bytes": "500" }, 100);
      await expectMoved();
      await target.deleteRecords("t", 0, 10);
      expect((await move()).matches).toBe(true);
      await target.deleteRecords("t", 0, 99);
      expect((await move()).differences).toEqual([expect.stringMatching(/99 (records|keys)/)]);
    },
  );

  test("a shorter one is applied to an unused copy, and a longer one to a copy in use", async () => {
    const { source, target, expectMoved } = await setUp();
    await expectMoved();
    await source.configure("t", { "retention.ms": String(DAY_MS), ...LARGE_LIMIT });
    await expectMoved();
    await target.commit("billing", "t", 0, 3);
    await source.configure("t", {});
    await expectMoved();
  });
});

describe("changes during a run", () => {
  test.each([
    ["records", ({ source, records }: Awaited<ReturnType<typeof setUp>>) => source.produce("t", 0, records(1)), "t"],
    ["partitions", ({ source }: Awaited<ReturnType<typeof setUp>>) => source.addPartitions("t", 2), "t"],
    ["topics", ({ source }: Awaited<ReturnType<typeof setUp>>) => source.createTopic("u", 1, {}), "u"],
  ])("new %s at the source leave the run incomplete", async (_what, change, topic) => {
    const both = await setUp();
    const run = await both.move({ atStep: (step) => (step === 5 ? change(both) : undefined) });
    expect(run).toMatchObject({ differences: [], behind: [topic] });
    await both.expectMoved();
  });

  test("a key that is overwritten and compacted beyond the copied range gets no tombstone", async () => {
    const { source, target, records, move, expectMoved } = await setUp(COMPACTED);
    await expectMoved();
    const overwrite = async () => {
      await source.produce("t", 0, [{ ...records(1)[0]!, key: "k0" }, ...records(1)]);
      await source.clean("t");
    };
    expect((await move({ atStep: (step) => (step === 0 ? overwrite() : undefined) })).behind).toEqual(["t"]);
    expect((await target.read("t", 0)).end).toBe(10);
  });
});

describe("groups", () => {
  test("a reset at the source is followed, but not behind what consumers committed at the target", async () => {
    const { source, target, move, position } = await setUp();
    const positions = [];
    for (const [atSource, atTarget] of [[6], [2], [2, 5], [9], [1]] as const) {
      await source.commit("billing", "t", 0, atSource);
      if (atTarget !== undefined) await target.commit("billing", "t", 0, atTarget);
      expect((await move()).matches).toBe(true);
      positions.push(await position());
    }
    expect(positions).toEqual([6, 2, 5, 9, 5]);
  });

  test("a reset at the target is kept and reported", async () => {
    const { source, target, expectMoved, expectRejected, position } = await setUp();
    await source.commit("billing", "t", 0, 8);
    await expectMoved();
    await target.commit("billing", "t", 0, 1);
    await expectRejected(/group billing: t-0 was reset to offset 1 at the target/);
    expect(await position()).toBe(1);
  });

  test.each([4, 2])("a reset to %i is reported after a run saw the group further ahead", async (offset) => {
    const { source, target, move, expectMoved, expectRejected, position } = await setUp();
    await source.commit("billing", "t", 0, 2);
    await expectMoved();
    await source.commit("billing", "t", 0, 8);
    await target.commit("billing", "t", 0, 9);
    expect((await move()).matches).toBe(true);
    await target.commit("billing", "t", 0, offset);
    await expectRejected(new RegExp(`t-0 was reset to offset ${offset} at the target`));
    expect(await position()).toBe(offset);
  });

  test.each([0, 3])("a consumer's offset %i that a run has kept still marks the topic as in use", async (offset) => {
    const { source, target, move, expectMoved, expectRejected } = await setUp();
    await expectMoved();
    await source.commit("billing", "t", 0, 0);
    await target.commit("billing", "t", 0, offset);
    expect((await move()).matches).toBe(true);
    await source.deleteRecords("t", 0, 10);
    await expectRejected(/consumers may already use/);
  });

  test("a group with members at the target fails the run only while it is behind the source", async () => {
    const { source, target, expectMoved, expectRejected } = await setUp();
    await source.commit("billing", "t", 0, 2);
    await expectMoved();
    target.rejectedGroups.add("billing");
    await expectMoved();
    await source.commit("billing", "t", 0, 8);
    await expectRejected(/active members/);
    await target.commit("billing", "t", 0, 5);
    await expectRejected(/active members/);
    await target.commit("billing", "t", 0, 8);
    await expectMoved();
  });

  test("offsets that were deleted at the source are reported, not deleted", async () => {
    const { source, expectMoved, expectRejected, position } = await setUp();
    await source.commit("billing", "t", 0, 2);
    await expectMoved();
    source.groups.delete("billing");
    await expectRejected(/its offset for t-0 no longer exists at the source/);
    expect(await position()).toBe(2);
  });

  test("expired records are mentioned, and fail the run while a group has not read them", async () => {
    const { source, move } = await setUp({}, 10, Date.now() - 30 * DAY_MS);
    expect(await move()).toMatchObject({ matches: true, output: expect.stringContaining("past retention.ms") });
    await source.commit("billing", "t", 0, 2);
    expect((await move()).differences).toEqual([expect.stringContaining("may delete it unread")]);
  });

  test("commit metadata is copied", async () => {
    const { source, target, expectMoved } = await setUp();
    for (const metadata of ["first", "second"]) {
      source.store("billing", { topic: "t", partition: 0, offset: 2, metadata });
      await expectMoved();
      expect(target.groups.get("billing")).toEqual(source.groups.get("billing"));
    }
  });
});

describe("checkpoints", () => {
  test.each(["expired", "rejected"])("when they are %s, a rerun compares the copy and continues", async (how) => {
    const { source, target, records, expectMoved } = await setUp();
    if (how === "rejected") target.rejectedGroups.add(CHECKPOINTS);
    await expectMoved();
    expect(target.groups.delete(CHECKPOINTS)).toBe(how === "expired");
    await source.produce("t", 0, records(3));
    await expectMoved();
  });

  test("settings that a killed run left relaxed are restored even if the topic is rejected", async () => {
    const { target, records, move } = await setUp({ "message.timestamp.type": "LogAppendTime" });
    const type = async () => (await target.describe("t"))?.settings["message.timestamp.type"];
    await move({ atStep: async () => ((await type()) === "CreateTime" ? "kill" : undefined) });
    expect(await type()).toBe("CreateTime");
    await target.produce("t", 0, records(1));
    expect((await move()).matches).toBe(false);
    expect(await type()).toBe("LogAppendTime");
  });
});

describe("a copy made by version 0.1", () => {
  /**
   * `checkpoint` is in that version's format: topic IDs, records in flight, and distances between pairs, in base 36.
   */
  async function earlierCopy(settings: ModelSettings, copied: number, checkpoint: string, copySettings = settings) {
    const both = await setUp(settings, 20);
    const { source, target } = both;
    await target.createTopic("t", 1, copySettings);
    await target.produce("t", 0, (await source.read("t", 0)).records.slice(0, copied));
    target.store(CHECKPOINTS, { topic: "t", partition: 0, offset: 0, metadata: checkpoint });
    return both;
  }

  test.each([
    ["complete", 10, "source1>target1 0 0:0 a:a", 12],
    ["from brokers without topic IDs", 10, `${ZERO_UUID}>target1 0 0:0 a:a`, 12],
    ["interrupted", 15, "source1>target1 a 0:0 a:a", 3],
    ["interrupted, and the source has deleted part of what was in flight", 15, "source1>target1 a 0:0 a:a", 12],
  ])("is continued: %s", async (_state, copied, checkpoint, deletedBefore) => {
    const { source, expectMoved } = await earlierCopy({}, copied, checkpoint);
    await source.deleteRecords("t", 0, deletedBefore);
    await source.commit("billing", "t", 0, 14);
    await expectMoved();
  });

  test("gets back the settings that it left relaxed", async () => {
    const lifted = { "retention.ms": "-1", "message.timestamp.after.max.ms": "9223372036854775807" };
    const { source, target, expectMoved } = await earlierCopy(COMPACTED, 10, "source1>target1 0 0:0 a:a", lifted);
    await expectMoved();
    expect(await target.describe("t")).toEqual(await source.describe("t"));
  });

  test("is reported if it has lost keys", async () => {
    const { target, move } = await earlierCopy(COMPACTED, 20, "source1>target1 0 0:0 k:k", {});
    await target.deleteRecords("t", 0, 19);
    expect((await move()).differences).toEqual([expect.stringMatching(/lacks the latest value of 19 keys.*"k0"/)]);
  });

  test("is rejected if a source without topic IDs was recreated and has grown past it", async () => {
    const { source, records, expectRejected } = await earlierCopy({}, 10, `${ZERO_UUID}>target1 0 0:0 a:a`);
    await source.deleteTopic("t");
    await source.createTopic("t", 1, {});
    await source.produce("t", 0, records(15));
    await expectRejected(/recreated or truncated/);
  });
});

test.each(["connect-configs", "_vitrine-sql-default_-commands"])("%s is copied only by name", async (topic) => {
  const { source, target, move } = await setUp();
  await source.createTopic(topic, 1, COMPACTED);
  expect(await move()).toMatchObject({ matches: true, output: expect.stringContaining(`Not copied: ${topic}`) });
  expect(await target.describe(topic)).toBeNull();
  await move({ topics: [topic] });
  await expectSame(source, target, topic);
});

test("keys are compared in several passes when there are too many for one", async () => {
  const { source, target, records, expectMoved } = await setUp(COMPACTED, 40);
  await expectMoved();
  await source.produce(
    "t",
    0,
    records(20).map((one, at) => ({ ...one, key: `k${at}`, value: null })),
  );
  await (
    await source.transact("t", 0, records(1))
  )(false);
  await source.clean("t");
  const [from, to] = [await source.connect(), await target.connect()];
  const [checkpoints, copy] = [await Checkpoints.read(from, to), (await to.topic("t"))!];
  const partition = {
    from: { cluster: from, topic: "t", topicId: "source1", partition: 0 },
    to: { cluster: to, topic: "t", topicId: copy.id, partition: 0 },
    map: new OffsetMap([{ source: 62, copy: 40 }]),
    settings: copy.effective,
    checkpoints,
    relaxed: new RelaxedSettings(to, checkpoints, copy),
  };
  expect(await reconcileKeys(partition, async () => false, 7)).toBe(20);
  await expectSame(source, target, "t");
});
