/**
 * Group offsets over HTTP: consumer lag, resets, updates with If-Match, members that left or are on another server, and
 * the live view.
 */
import { groupPartitionColumns, type GroupViewInfo } from "@vitrine/api";
import type { GroupLagReply, MemberRecordsReply, MemberReply, ResetOffsetsReply, Row } from "@vitrine/api";
import { LiveSocket, watchView } from "@vitrine/live-client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ env: { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "200" } });
});
const sockets: LiveSocket[] = [];
afterAll(async () => {
  for (const socket of sockets) socket.stop();
  await cluster?.stop();
});

const call = <T>(method: string, path: string, body?: unknown, headers?: Record<string, string>) =>
  callJson<T>(cluster, method, path, body, headers);
const topic = (name: string, partitions: number) => createTopic(cluster, name, { partitions });
const produce = (name: string, partitions: number, from: number, count: number) =>
  writeNumbered(cluster, name, { partitions, from, count });

/** One connection for the views of these tests. */
function socketOf(): LiveSocket {
  const socket = new LiveSocket({ gateways: [cluster.url], transport: "websocket" });
  socket.start();
  sockets.push(socket);
  return socket;
}

// First in the file: it reads the metrics of all brokers, and a later test kills one.
test("a commit marker adds no lag, and neither it nor measuring lag counts as consumption", async () => {
  await topic("marked", 1);
  const records = [1, 2].map((value) => ({ topic: "marked", value }));
  expect((await call("POST", "/transactions:run", { records })).status).toBe(200);
  const lagAt = async (offset: number) => {
    await call("PUT", "/groups/marked/offsets", { marked: { 0: offset } });
    return (await call<GroupLagReply>("GET", "/groups/marked/lag")).body;
  };
  await waitFor(async () => (await lagAt(0)).partitions[0]?.end === 3, { what: "the commit marker" });
  expect((await lagAt(1)).lag_seconds).not.toBeNull();
  expect(await lagAt(2)).toMatchObject({ lag: 0, lag_seconds: 0, worst: null, partitions: [{ committed: 2, end: 3 }] });
  const summary = await waitFor(
    async () => {
      const { body } = await call<{ info: GroupViewInfo; rows: Row[] }>("GET", "/live?view=group:marked");
      const row = body.rows[0] && groupPartitionColumns.fields(body.rows[0]);
      return row?.committed === 2 && row.end === 3 && row.lag === 0 ? body.info.summary : null;
    },
    { what: "the live view to show no lag" },
  );
  expect(summary?.lag).toBe(0);

  const recordsOut = async () => {
    const pages = await Promise.all(
      cluster.ready.brokers.map(async ({ http }) => (await fetch(`${http}/metrics`)).text()),
    );
    const counts = pages.map((page) => /^vitrine_topic_records_out_total\{.*"marked".*\} (\d+)/m.exec(page)?.[1] ?? 0);
    return counts.reduce<number>((sum, count) => sum + Number(count), 0);
  };
  expect(await recordsOut()).toBe(0);
  await call("GET", "/topics/marked/records?limit=2");
  expect(await recordsOut()).toBe(2);
});

test("a member without partitions waits without blocking the others", async () => {
  await topic("narrow", 1);
  for (const member of ["first", "second"])
    await call("POST", "/groups/narrow/members?wait=10", { topics: ["narrow"], member });
  const stop = new AbortController();
  const polls = ["first", "second"].map((member) =>
    cluster.fetch(`/groups/narrow/members/${member}/records?wait=60s`, { signal: stop.signal }),
  );
  // Once the group is stable again, one of them has nothing to read.
  await waitFor(async () => (await call<MemberReply>("GET", "/groups/narrow")).status === 200, { what: "a response" });
  const ended = Promise.race(polls).then(() => "a poll");
  const request = call("GET", "/topics").then(() => "another request");
  expect(await Promise.race([ended, request])).toBe("another request");
  stop.abort();
  await Promise.allSettled(polls);
});

describe("lag, commits and resets", () => {
  test("GC41 lag is reported in records and seconds, and only an empty group's offsets can be reset", async () => {
    await topic("billed", 2);
    const startedMs = Date.now();
    await produce("billed", 2, 0, 10);
    const producedMs = Date.now();
    expect((await call("PUT", "/groups/books/offsets", { billed: { 0: 3, 1: 5 } })).status).toBe(200);
    const requestedMs = Date.now();
    const { body: lag } = await call<GroupLagReply>("GET", "/groups/books/lag");
    expect(lag).toMatchObject({
      group: "books",
      state: "Empty",
      lag: 2,
      worst: { topic: "billed", partition: 0, lag: 2 },
    });
    expect(
      lag.partitions.map(({ partition, committed, end, lag: behind }) => [partition, committed, end, behind]),
    ).toEqual([
      [0, 3, 5, 2],
      [1, 5, 5, 0],
    ]);
    expect(lag.partitions[1]!.lag_seconds).toBe(0);
    expect(lag.lag_seconds! * 1_000).toBeGreaterThanOrEqual(requestedMs - producedMs);
    expect(lag.lag_seconds! * 1_000).toBeLessThanOrEqual(Date.now() - startedMs);

    const reset = (body: unknown, dryRun = false) =>
      call<ResetOffsetsReply>("POST", `/groups/books/offsets/reset${dryRun ? "?dry_run=1" : ""}`, body);
    const offsets = async () => (await call<{ offsets: unknown }>("GET", "/groups/books/offsets")).body.offsets;
    const after = (reply: { body: ResetOffsetsReply }) => reply.body.partitions.map((row) => row.after);
    expect(after(await reset({ to: "earliest" }, true))).toEqual([0, 0]);
    expect(await offsets()).toEqual({ billed: { 0: 3, 1: 5 } });
    expect(after(await reset({ to: "latest" }, true))).toEqual([5, 5]);
    expect(after(await reset({ shift: -2 }, true))).toEqual([1, 3]);
    expect((await reset({ to: 99, partitions: { billed: [1] } }, true)).body.partitions).toMatchObject([
      { partition: 1, before: 5, after: 5, clamped: true },
    ]);
    // The first offset at or after a time: all are later than the start, none is later than now.
    expect(after(await reset({ to: new Date(startedMs).toISOString() }, true))).toEqual([0, 0]);
    expect(after(await reset({ to: new Date(Date.now() + 60_000).toISOString() }, true))).toEqual([5, 5]);
    expect(after(await reset({ to: "earliest", topics: ["billed"] }))).toEqual([0, 0]);
    expect(await offsets()).toEqual({ billed: { 0: 0, 1: 0 } });

    const joined = await call<MemberReply>("POST", "/groups/books/members", { topics: ["billed"], member: "clerk" });
    expect(joined.status).toBe(201);
    expect(await reset({ to: "latest" })).toMatchObject({
      status: 409,
      body: { kafka_error: "NON_EMPTY_GROUP", kafka_code: 68, retriable: false, side_effects: "none" },
    });
    expect((await call("DELETE", "/groups/books")).status).toBe(409);
    expect((await call("DELETE", "/groups/books/members/clerk")).status).toBe(200);
    expect((await call("DELETE", "/groups/books")).status).toBe(204);
    expect((await call("GET", "/groups/books")).status).toBe(404);
  });

  test("partitions without a commit count as lag once the members have left, but not if none ever joined", async () => {
    await topic("begun", 3);
    await produce("begun", 3, 0, 9);
    await call("PUT", "/groups/begun/offsets", { begun: { 0: 1 } });
    const lags = async () => [
      (await call<GroupLagReply>("GET", "/groups/begun/lag")).body.lag,
      (await call<{ info: GroupViewInfo }>("GET", "/live?view=group:begun")).body.info.summary?.lag,
    ];
    await expect.poll(lags, { timeout: 30_000 }).toEqual([2, 2]);
    await call("POST", "/groups/begun/members", { topics: ["begun"], member: "one", from: "earliest" });
    expect((await call("DELETE", "/groups/begun/members/one")).status).toBe(200);
    await expect.poll(lags, { timeout: 30_000 }).toEqual([8, 8]);
  });

  test("deleted records do not count as lag", async () => {
    await topic("purged", 1);
    await produce("purged", 1, 0, 10);
    await call("PUT", "/groups/slow/offsets", { purged: { 0: 3 } });
    const lag = async () => (await call<GroupLagReply>("GET", "/groups/slow/lag")).body;
    expect((await call("DELETE", "/topics/purged/partitions/0/records?before=8")).status).toBe(200);
    expect(await lag()).toMatchObject({ lag: 2, partitions: [{ committed: 3, end: 10, lag: 2 }] });
    expect((await call("DELETE", "/topics/purged/partitions/0/records?before=10")).status).toBe(200);
    expect(await lag()).toMatchObject({ lag: 0, lag_seconds: 0, worst: null });
  });

  test("an offset update with If-Match succeeds only if the offsets are unchanged", async () => {
    await topic("matched", 1);
    await produce("matched", 1, 0, 5);
    const put = (offset: number, ifMatch: string) =>
      call("PUT", "/groups/careful/offsets", { matched: { 0: offset } }, { "if-match": ifMatch });
    expect((await put(1, "*")).status, "there is no group yet").toBe(412);
    expect((await call("PUT", "/groups/careful/offsets", { matched: { 0: 1 } })).status).toBe(200);
    const seen = (await call("GET", "/groups/careful/offsets")).etag!;
    const plan = await call<ResetOffsetsReply>("POST", "/groups/careful/offsets/reset?dry_run=1", { to: "latest" });
    expect([plan.etag, plan.body.etag]).toEqual([seen, seen]);

    expect((await put(2, seen)).status).toBe(200);
    const rejected = await call("POST", "/groups/careful/offsets/reset", { to: "latest" }, { "if-match": seen });
    const now = (await call("GET", "/groups/careful/offsets")).etag!;
    expect(rejected).toMatchObject({ status: 412, body: { etag: now, side_effects: "none" } });
    const forget = (ifMatch: string) => call("DELETE", "/groups/careful/offsets", undefined, { "if-match": ifMatch });
    expect((await forget(seen)).status).toBe(412);
    const reset = await call<ResetOffsetsReply>(
      "POST",
      "/groups/careful/offsets/reset",
      { to: "latest" },
      { "if-match": now },
    );
    expect(reset).toMatchObject({ status: 200, body: { partitions: [{ before: 2, after: 5 }] } });
    expect((await forget(reset.etag!)).status).toBe(200);
    expect((await call("DELETE", "/groups/careful?missing_ok=1")).status).toBe(204);
  });

  test("a member that stops polling is removed after its timeout, and gets an error", async () => {
    await topic("quiet", 1);
    const join = { topics: ["quiet"], member: "sleepy", max_poll_interval_ms: 1_500 };
    expect((await call("POST", "/groups/nap/members", join)).status).toBe(201);
    await waitFor(async () => (await call<{ state: string }>("GET", "/groups/nap")).body.state === "Empty", {
      what: "the silent member to have left",
    });
    expect(await call("GET", "/groups/nap/members/sleepy/records")).toMatchObject({
      status: 404,
      body: {
        kafka_error: "UNKNOWN_MEMBER_ID",
        detail: expect.stringContaining("the client did not poll for"),
        side_effects: "none",
      },
    });
  });

  test("a member whose name identifies its broker is reachable from any server, and that broker's loss is reported", async () => {
    await topic("spread", 1);
    await produce("spread", 1, 0, 3);
    const [first, second] = cluster.ready.brokers.map((broker) => broker.http) as [string, string];
    const at = async <T>(base: string, method: string, path: string, body?: unknown) => {
      const response = await fetch(new URL(path, base), {
        method,
        ...(body === undefined ? {} : { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
      });
      return {
        status: response.status,
        served: response.headers.get("vitrine-served-by"),
        body: (await response.json()) as T,
      };
    };
    const joined = await at<MemberReply>(second, "POST", "/groups/roaming/members", { topics: ["spread"] });
    expect(joined).toMatchObject({ status: 201, body: { member: expect.stringMatching(/^broker2-/) } });
    const path = `/groups/roaming/members/${joined.body.member}`;
    const polled = await at<MemberRecordsReply>(first, "GET", `${path}/records?wait=30s`);
    expect([polled.status, polled.served, polled.body.records.length]).toEqual([200, "broker 2", 3]);
    expect(await at(cluster.url, "POST", `${path}/commit`, {})).toMatchObject({
      status: 200,
      body: { committed: { spread: { 0: 3 } } },
    });
    expect(await at(cluster.url, "POST", `${path}/commit`, { "no-such": { 0: 1 } })).toMatchObject({ status: 404 });
    expect(await at(first, "DELETE", path)).toMatchObject({ status: 200, body: { left: true } });
    // The forwarding server relays the hosting broker's error.
    expect(await at(first, "GET", `${path}/records`)).toMatchObject({
      status: 404,
      body: { kafka_error: "UNKNOWN_MEMBER_ID" },
    });
    const again = await at<MemberReply>(second, "POST", "/groups/roaming/members", { topics: ["spread"] });
    expect((await cluster.control("/v1/brokers/2/kill")).ok).toBe(true);
    expect(await at(first, "GET", `/groups/roaming/members/${again.body.member}/records`)).toMatchObject({
      status: 503,
      body: { side_effects: "none", detail: expect.stringContaining("broker 2 hosts this member") },
    });
    expect((await cluster.control("/v1/brokers/2/restart")).ok).toBe(true);
  });

  test("a request to a process that does not host the member reports its location", async () => {
    await topic("elsewhere", 1);
    expect((await call("POST", "/groups/away/members", { topics: ["elsewhere"], member: "here" })).status).toBe(201);
    const response = await fetch(new URL("/groups/away/members/here/records", cluster.ready.brokers[0]!.http));
    expect(response.status).toBe(404);
    expect(((await response.json()) as { detail: string }).detail).toContain("hosted by another process");
    expect((await call("DELETE", "/groups/away/members/here")).status).toBe(200);
  });
});

describe("the live view of a group", () => {
  test("matches the REST response, and survives a coordinator kill that does not affect the member", async () => {
    await topic("watched", 2);
    const join = { topics: ["watched"], member: "w" };
    const joined = await call<MemberReply>("POST", "/groups/seen/members", join);
    expect(joined.status).toBe(201);
    await produce("watched", 2, 0, 6);
    expect((await call("PUT", "/groups/seen/offsets", { watched: { 0: 1, 1: 3 } })).status).toBe(200);
    const state = watchView(socketOf(), "group:seen").state;
    const rows = () => [...state.rows.values()].map(({ row }) => groupPartitionColumns.fields(row));
    const summary = () => (state.info as GroupViewInfo | null)?.summary ?? null;
    // A commit can arrive before its partition's end offset, and that partition then adds nothing to the lag.
    const hasEnds = () => rows().every(({ end }) => end >= 0);
    await waitFor(() => hasEnds() && summary()?.lag === 2 && (summary()?.lag_s ?? 0) > 0, {
      what: () => `the view to show the lag: ${JSON.stringify(summary())}`,
    });
    const { body: lag } = await call<GroupLagReply>("GET", "/groups/seen/lag");
    const byPartition = (list: readonly { partition?: number; p?: number }[]) =>
      list.toSorted((a, b) => (a.p ?? a.partition ?? 0) - (b.p ?? b.partition ?? 0));
    expect(byPartition(rows())).toMatchObject(
      byPartition(lag.partitions).map((row) => {
        const { partition, committed, end, lag: behind, member_id } = row as GroupLagReply["partitions"][number];
        return { p: partition, committed, end, lag: behind, member: member_id };
      }),
    );
    const coordinator = summary()!.coordinator;
    expect((await cluster.control(`/v1/brokers/${coordinator}/kill`)).ok).toBe(true);
    await waitFor(() => ![-1, coordinator].includes(summary()?.coordinator ?? -1), {
      timeoutMs: 30_000,
      what: () => `another coordinator: ${JSON.stringify(summary())}`,
    });
    expect(summary()).toMatchObject({ lag: 2, members: 1, state: "Stable", generation: joined.body.generation });
    const poll = await waitFor(
      async () => {
        const response = await call<MemberRecordsReply>("GET", "/groups/seen/members/w/records?wait=1s");
        return response.status === 200 && response.body.state === "stable" ? response.body : null;
      },
      { timeoutMs: 30_000, what: "the member to be served as before" },
    );
    expect(poll.generation).toBe(joined.body.generation);
    expect((await call("POST", "/groups/seen/members/w/commit", { watched: { 0: 3 } })).status).toBe(200);
    await waitFor(() => summary()?.lag === 0, { what: () => `the commit to show: ${JSON.stringify(summary())}` });
    expect((await cluster.control(`/v1/brokers/${coordinator}/restart`)).ok).toBe(true);
  });
});

describe("a member cannot commit offsets of a partition that it has lost", () => {
  const committed = async (group: string) =>
    (await call<{ offsets: object }>("GET", `/groups/${group}/offsets`)).body.offsets;
  // The range assignor gives the only partition to the member whose name sorts first.
  const joining = (name: string) => ({ topics: [name], assignor: "range", session_timeout_ms: 6_000 });

  test("over HTTP, nor after it got the partition back, until it polls", async () => {
    await topic("lost", 1);
    await produce("lost", 1, 0, 5);
    const poll = async (member: string) =>
      (await call<MemberRecordsReply>("GET", `/groups/lost/members/${member}/records?wait=200ms`)).body;
    const commit = (member: string, offset: number) =>
      call("POST", `/groups/lost/members/${member}/commit`, { lost: { 0: offset } });
    await call("POST", "/groups/lost/members", { ...joining("lost"), member: "b" });
    await call("POST", "/groups/lost/members?wait=0", { ...joining("lost"), member: "a" });
    const isMoved = async () => {
      const [a, b] = await Promise.all([poll("a"), poll("b")]);
      return a.state === "stable" && b.state === "stable" && a.assignment["lost"] !== undefined;
    };
    await waitFor(isMoved, { what: "the partition to move to a", timeoutMs: 30_000 });
    expect((await commit("a", 5)).status).toBe(200);
    expect(await commit("b", 2)).toMatchObject({ status: 409, body: { kafka_error: "ILLEGAL_GENERATION" } });

    await call("DELETE", "/groups/lost/members/a");
    const isBack = async () => {
      const { body } = await call<{ members: { assigned: Record<string, number[]> }[] }>("GET", "/groups/lost");
      return body.members[0]?.assigned["lost"] !== undefined;
    };
    await waitFor(isBack, { what: "the partition to return to b", timeoutMs: 30_000 });
    expect((await commit("b", 2)).status).toBe(409);
    expect(await committed("lost")).toEqual({ lost: { 0: 5 } });
    await waitFor(async () => (await poll("b")).assignment["lost"] !== undefined, { what: "b to see the partition" });
    expect((await commit("b", 4)).status).toBe(200);
  });

  test("over WebSocket, nor an old position after it got the partition back", async () => {
    await topic("taken", 1);
    await produce("taken", 1, 0, 2);
    const client = await LiveClient.open(cluster.url);
    const subscribe = (id: string) => client.send({ t: "sub", id, group: "taken", member: id, ...joining("taken") });
    const ack = async (id: string, next: string) => {
      client.send({ t: "ack", id, next });
      return (await client.next("acked", id, 30_000)).committed;
    };
    subscribe("b");
    const { next: old } = await client.next("records", "b", 30_000);
    subscribe("a");
    await client.next("revoking", "b", 30_000);
    client.send({ t: "ack", id: "b", commit: false });
    const isAssigned = (id: string, times: number) => client.of(id).filter(({ t }) => t === "assigned").length >= times;
    await waitFor(() => isAssigned("a", 1) && isAssigned("b", 2), { what: "the rebalance", timeoutMs: 30_000 });
    await produce("taken", 1, 2, 3);
    expect(await ack("a", "0:5")).toBe("0:5");
    expect(await ack("b", old)).toBe("");

    client.send({ t: "unsub", id: "a" });
    await waitFor(() => isAssigned("b", 3), { what: "the partition to return to b", timeoutMs: 30_000 });
    expect(await ack("b", old)).toBe("");
    expect(await committed("taken")).toEqual({ taken: { 0: 5 } });
    expect(await ack("b", "0:5")).toBe("0:5");
    client.terminate();
  });
});
