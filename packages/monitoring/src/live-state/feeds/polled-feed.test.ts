/** The requests that live views send to a polled cluster, and the groups that they show between them. */
import { ContainedErrors } from "@vitrine/core";
import type { CallResult } from "@vitrine/kafka-client/engine";
import { LiveCluster } from "../live-cluster.ts";
import { PolledFeed } from "./polled-feed.ts";
import { PolledGroups } from "./polled-groups.ts";
import {
  ApiKey,
  type DescribeGroupsRequest,
  type ListOffsetsRequest,
  newDescribeGroupsResponse,
  newDescribeLogDirsResponse,
  newDescribeQuorumResponse,
  newFindCoordinatorResponse,
  newListGroupsResponse,
  newListOffsetsResponse,
  newOffsetFetchResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { ViewEngine } from "../../../test/view-engine.ts";

const GROUPS = 2_000;
const PARTITIONS = 10_000;

/** Responds immediately, and counts the requests. */
class CountingEngine extends ViewEngine {
  readonly requested = new Map<number, number>();
  partitionsRequested = 0;
  /** Every broker lists this many groups, from `g0` on. */
  listedGroups = Math.floor(GROUPS / 3);

  override call<Body>(apiKey?: number, body?: unknown): Promise<CallResult<Body>> {
    const key = apiKey ?? -1;
    this.requested.set(key, (this.requested.get(key) ?? 0) + 1);
    if (key === ApiKey.ListOffsets)
      for (const { partitions } of (body as ListOffsetsRequest).topics) this.partitionsRequested += partitions.length;
    return Promise.resolve({ ok: true, body: this.#respond(key, body) as Body, servedBy: 1 });
  }

  get total(): number {
    return [...this.requested.values()].reduce((sum, count) => sum + count, 0);
  }

  #respond(apiKey: number, body: unknown): object {
    switch (apiKey) {
      case ApiKey.ListGroups: {
        const group = (at: number) => ({
          groupId: `g${at}`,
          protocolType: "consumer",
          groupState: "Stable",
          groupType: "",
        });
        return newListGroupsResponse({ groups: Array.from({ length: this.listedGroups }, (_, at) => group(at)) });
      }
      case ApiKey.FindCoordinator:
        return newFindCoordinatorResponse({ nodeId: 1 });
      case ApiKey.DescribeGroups: {
        const empty = { memberAssignment: [], members: [], authorizedOperations: 0 };
        const groupId = (body as DescribeGroupsRequest).groups[0]!;
        const row = { groupId, groupState: "Empty", protocolType: "consumer", protocolData: "", ...empty };
        return newDescribeGroupsResponse({ groups: [{ errorCode: 0, errorMessage: null, ...row }] });
      }
      case ApiKey.OffsetFetch:
        return newOffsetFetchResponse();
      case ApiKey.DescribeLogDirs:
        return newDescribeLogDirsResponse();
      case ApiKey.DescribeQuorum:
        return newDescribeQuorumResponse();
      default:
        return newListOffsetsResponse();
    }
  }
}

test("polling 10,000 partitions and 2,000 groups takes 5 requests per broker and 4 for each of 50 groups", async () => {
  const engine = new CountingEngine();
  for (let at = 0; at < 100; at++) engine.create(`topic-${at}`, PARTITIONS / 100);
  engine.create("__consumer_offsets", 50);
  const errors = new ContainedErrors({ nowMs: () => 0 });
  const cluster = new LiveCluster({ engine, version: "t", run: "r", errors });
  const feed = new PolledFeed({ cluster, engine });
  feed.begin();
  // Rounds do not overlap.
  feed.second();
  await expect.poll(() => engine.requested.get(ApiKey.OffsetFetch)).toBe(50);
  await expect.poll(() => engine.requested.get(ApiKey.DescribeGroups)).toBe(50);
  expect(engine.partitionsRequested).toBe(3 * (PARTITIONS + 50));
  expect(engine.total).toBeLessThanOrEqual(5 * 3 + 1 + 4 * 50);
  expect(errors.counts.size).toBe(0);
});

test("groups stay listed when their coordinators change, until they are deleted", async () => {
  const engine = new CountingEngine();
  // One round reads only some of them.
  engine.listedGroups = 120;
  engine.create("__consumer_offsets", 5);
  const cluster = new LiveCluster({ engine, version: "t", run: "r", errors: new ContainedErrors({ nowMs: () => 0 }) });
  const polled = new PolledGroups({ cluster, engine });
  for (let round = 0; round < 3; round++) await polled.round();
  expect(cluster.groups.size).toBe(120);

  for (const { partition, leader } of engine.topic("__consumer_offsets")!.partitions)
    engine.setPartition("__consumer_offsets", partition, { leader: (leader % 3) + 1 });
  await polled.round();
  expect(cluster.groups.size).toBe(120);

  engine.listedGroups = 70;
  await polled.round();
  expect(new Set(Array.from(cluster.groups.groups(), ({ id }) => id))).toEqual(
    new Set(Array.from({ length: 70 }, (_, at) => `g${at}`)),
  );
});
