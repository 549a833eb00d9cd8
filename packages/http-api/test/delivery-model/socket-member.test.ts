/** Sequences of a WebSocket member that the model reaches only with the right timing. */
import { Admin, Consumer } from "@vitrine/kafka-client";
import { connect } from "@vitrine/live-client/browser";
import { expect, onTestFinished, test } from "vitest";
import { TestSocket } from "../live-server.ts";
import type { Group } from "./model.ts";
import { eventually, SiteTopic, startSite } from "./site.ts";

/** A member that has received three records. */
async function startMember() {
  const site = await startSite();
  const topic = new SiteTopic(site);
  await topic.create();
  await topic.write(["a", "b", "c"].map((key) => ({ partition: 0, key })));
  const socket = await TestSocket.ready(site.port());
  onTestFinished(() => socket.close());
  const sub = { t: "sub", id: 1, topics: [topic.name], group: "g", member: "m", credit: "auto" };
  socket.send(sub);
  await socket.next("records");
  return { site, topic, socket, sub };
}

test("HM7 a subscription that takes over a member gets the unacknowledged records", async () => {
  const { socket, sub } = await startMember();
  socket.send({ ...sub, id: 2 });
  expect(await socket.next("assigned")).toMatchObject({ id: 2, start: { events: "0:0,1:0" } });
});

test("HM7 a member that joins again during a commit continues after it", async () => {
  const { socket, sub } = await startMember();
  socket.send([
    { t: "ack", id: 1, next: "0:2" },
    { t: "unsub", id: 1 },
    { ...sub, id: 2 },
  ]);
  expect(await socket.next("assigned")).toMatchObject({ id: 2, start: { events: "0:2,1:0" } });
});

test("HM3 the client acknowledges deleted records, which a rebalance would wait for", async () => {
  const { site, topic, socket } = await startMember();
  socket.send({ t: "ack", id: 1, next: "0:1" });
  await socket.next("acked");
  socket.close();
  await topic.deleteRecords(0, 0);
  const client = connect(`http://127.0.0.1:${site.port()}`);
  onTestFinished(() => client.close());
  await new Promise((onGap) => client.joinGroup("g", topic.name, () => {}, { member: "m", onGap }));
  const group: Group = { name: "g", processed: new Map(), committed: new Map() };
  await eventually(async () => {
    await topic.loadCommitted(group);
    expect(group.committed.get(topic.logs[0]!)).toBe(3);
  });
});

test("HM10 a member that replaces a lost one does not wait for its session to expire", async () => {
  const { site, topic, socket, sub } = await startMember();
  // The lost member neither leaves nor takes part in a rebalance.
  const lost = new Consumer(site.engine(), { groupId: "lost" });
  onTestFinished(() => lost.close());
  await new Promise((onAssigned) =>
    lost.subscribe([topic.name], { onAssigned, onRevoked: () => new Promise(() => {}) }),
  );
  const replaces = lost.groupMetadata().memberId;
  socket.send({ ...sub, id: 2, group: "lost", member: undefined, replaces });
  await eventually(async () => {
    const { members } = await new Admin(site.engine()).describeGroup("lost");
    expect(members.map(({ memberId }) => memberId === replaces)).toEqual([false]);
  });
});
