/** Queue frames on a WebSocket to a gateway with real brokers, without and with fault rules. */
import type { Job, OpenJobList } from "@vitrine/api";
import { expect, onTestFinished, test } from "vitest";
import { TestSocket } from "../../test/live-server.ts";
import { startGateway, WITH_TOKEN } from "../../test/small-gateway.ts";

async function start() {
  const gateway = await startGateway();
  for (const [queue, count] of Object.entries({ mail: 4, sms: 0 })) {
    await gateway.createTopic(queue, [count]);
    await gateway.call("PUT", `/queues/${queue}`, { from: "earliest" });
  }
  const socket = await gateway.finish(TestSocket.ready(Number((await gateway.listen()).port)));
  onTestFinished(() => socket.close());
  const next = (type: string) => gateway.finish(socket.next(type));
  const receive = async (id: number, fields: object = {}) => {
    socket.send({ t: "receive", id, queue: "mail", wait_ms: 5_000, lock_ms: 600_000, ...fields });
    return (await next("jobs"))["jobs"] as Job[];
  };
  const held = async () =>
    (await gateway.get<OpenJobList>("/queues/mail/jobs")).jobs.map(({ offset, holder }) => `${offset} ${holder}`);
  return { ...gateway, socket, next, receive, held };
}

test("each receive, cancellation and acknowledgement concerns its own queue and request", async () => {
  const { held, next, receive, socket } = await start();
  for (const id of [1, 2]) socket.send({ t: "receive", id, queue: "sms", wait_ms: 60_000 });
  const jobs = await receive(3, { max: 2, worker: "ann", value_format: "text" });
  expect(jobs).toMatchObject([0, 1].map((offset) => ({ offset, value: `"mail-0@${offset}"`, lock_ms: 600_000 })));
  expect(await receive(4)).toMatchObject([{ offset: 2, value: "mail-0@2" }]);
  socket.send({ t: "cancel", id: 2 });
  expect(await next("jobs")).toEqual({ t: "jobs", id: 2, jobs: [] });

  const [accepted, extended] = jobs.map(({ receipt }) => receipt);
  const acknowledgements = [
    { receipt: extended, action: "extend", lock_ms: 700_000 },
    { receipt: accepted, action: "accept" },
  ];
  socket.send({ t: "acknowledge", id: 5, queue: "mail", acknowledgements });
  expect(await next("acknowledged")).toEqual({
    t: "acknowledged",
    id: 5,
    results: [
      { receipt: extended, ok: true, lock_ms: 700_000 },
      { receipt: accepted, ok: true },
    ],
  });
  expect(await held()).toEqual(["1 ann", "2 127.0.0.1"]);
});

test("FI14 a rule fails only the frames that it selects, after their effect if it is applied", async () => {
  const { call, held, next, receive, socket } = await start();
  const fail = (rule: object) =>
    call<{ id: number }>("POST", "/faults", { error: "REQUEST_TIMED_OUT", times: 1, ...rule }, WITH_TOKEN);
  const ofSms = await fail({ request: "ShareFetch", group: "sms" });
  const rejecting = await fail({ request: "ShareAcknowledge", group: "mail" });
  const applying = await fail({ request: "ShareAcknowledge", group: "mail", applied: true });
  const [job] = await receive(1, { worker: "ann" });
  socket.send({ t: "receive", id: 2, queue: "sms" });
  expect(await next("error")).toMatchObject({ id: 2, problem: { fault_rule: ofSms.id } });
  for (const [id, rule, remaining] of [
    [3, rejecting, ["0 ann"]],
    ["four", applying, []],
  ] as const) {
    socket.send({
      t: "acknowledge",
      id,
      queue: "mail",
      acknowledgements: [{ receipt: job!.receipt, action: "accept" }],
    });
    expect(await next("error")).toMatchObject({ id, problem: { fault_rule: rule.id } });
    expect(await held()).toEqual(remaining);
  }
});
