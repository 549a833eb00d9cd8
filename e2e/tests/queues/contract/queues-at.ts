/** Shared steps of the queue tests. */
import type { Job } from "@vitrine/api";
import { expect } from "vitest";
import type { Served } from "../../../fixtures/cluster/cluster.ts";
import { callJson, writeNumbered } from "../../../fixtures/http/json-call.ts";
import { eventuallyMatches, QueueClient } from "../../../fixtures/http/queue-client.ts";

export const values = (jobs: readonly Job[]) => jobs.map(({ value }) => value as string);
export const problem = (status: number, slug: string) => ({ status, body: { type: `/problems/${slug}` } });

export function queuesAt(served: () => Served) {
  const queueOf = (name: string) => new QueueClient(served(), name);
  /** A queue of one partition, with the jobs v0, v1 and so on. */
  const filledQueue = async (name: string, count: number, settings: object = {}) => {
    const queue = await queueOf(name).create(settings);
    await writeNumbered(served(), name, { partitions: 1, from: 0, count });
    return queue;
  };
  const expectAudited = (action: string, name: string) =>
    eventuallyMatches(() => served().json(`/actions?action=${action}&name=${name}`), {
      data: [{ via: "http", changes: [{ of: "group", name }] }],
    });
  /** The response to a deletion can precede the gateway's metadata update. */
  const deleteTopic = async (name: string) => {
    expect((await callJson(served(), "DELETE", `/topics/${name}`)).status).toBeLessThan(300);
    await eventuallyMatches(() => callJson(served(), "GET", `/topics/${name}`), { status: 404 });
  };
  return { queueOf, filledQueue, deleteTopic, expectAudited };
}
