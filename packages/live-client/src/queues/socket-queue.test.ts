import { expect, test, vi } from "vitest";
import {
  around,
  idle,
  outcomeOf,
  problem,
  request,
  requests,
  scriptNetwork,
  socket,
  sockets,
  tick,
  URL_A,
} from "../../test/scripted-network.ts";
import { HttpQueue } from "./http-queue.ts";
import { SocketQueue } from "./socket-queue.ts";

scriptNetwork();

const NO_RESPONSE = { error: { type: "/problems/no-answer", detail: expect.stringContaining("mail") } };
const accept = (receipt: string) => ({ receipt, action: "accept" as const });
const acknowledge = (id: number, ...acknowledgements: object[]) => ({
  t: "acknowledge",
  id,
  queue: "mail",
  acknowledgements,
});

function create() {
  const queue = new SocketQueue(new HttpQueue("mail", { url: URL_A, faults: false }));
  const cancelled = new AbortController();
  return { queue, cancelled, receive: () => outcomeOf(queue.receive({ wait_ms: 100 }, cancelled.signal)) };
}

async function connect() {
  const created = create();
  await socket().welcome();
  return created;
}

async function failToConnect() {
  const created = create();
  await socket().drop();
  return created;
}

test("the first receive waits for the WebSocket, and gets the text of its own response (WK9)", async () => {
  const { queue, receive, cancelled } = create();
  const outcome = receive();
  expect([queue.isOrdered, socket().url]).toEqual([false, "ws://a.invalid/v1/ws?faults=off"]);
  expect(await socket().welcome()).toEqual({ t: "hello", client: "vitrine-worker" });
  await socket().emit({ t: "clock" }, { t: "jobs", id: 2 }, { t: "jobs", id: 1 });
  cancelled.abort();
  await idle(50_000);
  expect([outcome, queue.isOrdered, sockets.length]).toEqual([{ value: '{"t":"jobs","id":1}' }, true, 1]);
  expect(socket().take()).toEqual([{ t: "receive", id: 1, queue: "mail", wait_ms: 100 }]);
});

test("requests use HTTP after five seconds without a WebSocket, until they are closed (WK9)", async () => {
  const { queue, receive } = create();
  receive();
  expect(await around(5_000, () => requests.length)).toEqual([0, 1]);
  receive();
  outcomeOf(queue.acknowledge([accept("a")]));
  queue.close();
  expect([...requests.map(({ isAborted }) => isAborted), socket().isClosed]).toEqual([true, true, true, true]);
});

test("requests use HTTP at once after the WebSocket has failed (WK9)", async () => {
  (await failToConnect()).receive();
  expect(request().line).toBe("POST /v1/queues/mail/receive?wait=100ms");
});

test("a cancelled receive over HTTP is short, and still returns its jobs (WK7)", async () => {
  const { queue, cancelled } = await failToConnect();
  const outcome = outcomeOf(queue.receive({ wait_ms: 20_000 }, cancelled.signal));
  expect(request().line).toBe("POST /v1/queues/mail/receive?wait=1000ms");
  cancelled.abort();
  await tick(1_000);
  request().response.resolve(Response.json({ jobs: [1] }));
  await tick();
  // Ends the reconnection attempts, whose timer would count.
  queue.close();
  expect([outcome, vi.getTimerCount()]).toEqual([{ value: '{"jobs":[1]}' }, 0]);
});

test("a cancelled receive over HTTP is aborted after ten seconds without a response (WK7)", async () => {
  const { receive, cancelled } = await failToConnect();
  receive();
  cancelled.abort();
  expect(await around(10_000, () => request().isAborted)).toEqual([false, true]);
});

test.each([create, connect])("a receive that is already cancelled is not sent (%#)", async (open) => {
  const { receive, cancelled } = await open();
  cancelled.abort("stop");
  const outcome = receive();
  await tick();
  expect([outcome, requests, socket().take()]).toEqual([{ error: "stop" }, [], []]);
});

test("concurrent accepts share a frame and a message with the receive, and each gets its result (WK13)", async () => {
  const { queue, receive } = await connect();
  const outcomes = ["a", "b"].map((receipt) => outcomeOf(queue.acknowledge([accept(receipt)])));
  receive();
  await socket().emit({ t: "acknowledged", id: 1, results: ["A", "B"] });
  expect(socket().messages).toMatchObject([[acknowledge(1, accept("a"), accept("b")), { t: "receive", id: 2 }]]);
  expect(outcomes).toEqual([{ value: ["A"] }, { value: ["B"] }]);
});

test("a frame has at most 1,000 accepts, and other acknowledgements have their own", async () => {
  const { queue } = await connect();
  const sizes = () =>
    socket()
      .take()
      .map((frame) => (frame["acknowledgements"] as unknown[]).length);
  for (let count = 0; count < 1_002; count++) outcomeOf(queue.acknowledge([accept("a")]));
  await tick();
  expect(sizes()).toEqual([1_000, 2]);
  for (const list of [[accept("a")], [{ receipt: "b", action: "reject" as const }], [accept("c"), accept("d")]])
    outcomeOf(queue.acknowledge(list));
  expect(sizes()).toEqual([1, 1, 2]);
  outcomeOf(queue.acknowledge([accept("e")]));
  queue.close();
  expect(sizes()).toEqual([1]);
});

test("a request fails with the server's error, or when the connection is lost", async () => {
  const { receive } = await connect();
  const outcomes = [receive(), receive()];
  await socket().emit({ t: "error", id: 1, problem: problem(403) });
  await socket().drop();
  expect(outcomes).toMatchObject([{ error: problem(403) }, NO_RESPONSE]);
});

test("an overdue acknowledgement fails, and an overdue receive is cancelled first", async () => {
  const { queue, receive } = await connect();
  const [received, accepted] = [receive(), outcomeOf(queue.acknowledge([accept("a")]))];
  await idle(39_000);
  expect(await around(1_000, () => "error" in accepted)).toEqual([false, true]);
  socket().take();
  expect(await around(100, () => socket().take())).toEqual([[], [{ t: "cancel", id: 1 }]]);
  expect(await around(10_000, () => "error" in received)).toEqual([false, true]);
  expect([received, accepted]).toMatchObject([NO_RESPONSE, NO_RESPONSE]);
});

test("a cancelled receive still returns the jobs that crossed the cancellation (WK7)", async () => {
  const { receive, cancelled } = await connect();
  const outcome = receive();
  cancelled.abort();
  await socket().emit({ t: "jobs", id: 1 });
  await idle(50_000);
  expect([socket().take().slice(1), "value" in outcome]).toEqual([[{ t: "cancel", id: 1 }], true]);
});
