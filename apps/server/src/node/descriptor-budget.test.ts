import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { DescriptorBudget, type ListenerKind } from "./descriptor-budget.ts";

/** Half of it is for connections. Of those, clients leave 6 to the others, and HTTP leaves 4 to peers. */
const OPEN_FILES_MAX = 128;

function scene() {
  const state = { nowMs: 0, otherFiles: 0, accepted: new Set<Socket>(), warnings: [] as string[] };
  const countOpen = () => state.otherFiles + state.accepted.size + 1;
  const budget = new DescriptorBudget({ openFilesMax: OPEN_FILES_MAX, countOpen, nowMs: () => state.nowMs });
  budget.logger = (_level, message) => void state.warnings.push(message);
  /** Returns a function that connects until it is refused, and resolves with the number of admitted connections. */
  const listen = async (kind: ListenerKind) => {
    const server = createServer((socket) => state.accepted.add(socket.on("error", () => {})) && socket.write("hello"));
    budget.guard(server, kind);
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    return async () => {
      for (let admitted = 0; admitted < OPEN_FILES_MAX; admitted++) {
        const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
        onTestFinished(() => void socket.destroy());
        const [greeting] = await Promise.race([once(socket, "data"), once(socket, "end")]);
        if (greeting === undefined) return admitted;
      }
      return Infinity;
    };
  };
  return { state, budget, listen };
}

test("the listeners share one budget, in which clients are refused first and peers last (OF1, OF2)", async () => {
  const { state, budget, listen } = scene();
  const [client, http, peer] = [await listen("client"), await listen("http"), await listen("peer")];
  expect([await client(), await http(), await peer()]).toEqual([58, 2, 4]);
  expect(budget.refusedTotals).toEqual({ client: 1, service: 0, http: 1, peer: 1 });
  for (const socket of state.accepted) socket.destroy();
  state.accepted.clear();
  expect(await client()).toBe(58);
});

test("descriptors beyond the expected need reduce the budget (OF1)", async () => {
  const { state, listen } = scene();
  state.otherFiles = 70;
  const peer = await listen("peer");
  expect(await peer()).toBe(26);
  Object.assign(state, { otherFiles: 60, nowMs: 1_000 });
  expect(await peer()).toBe(10);
});

test("a shortage is logged once per minute, and ends a minute after its last refusal (OF4)", async () => {
  const { state, budget, listen } = scene();
  const client = await listen("client");
  for (state.nowMs = 0; state.nowMs <= 60_000; state.nowMs += 20_000) await client();
  expect([budget.recentlyRefused, state.warnings.length]).toEqual([4, 2]);
  expect(state.warnings[0]).toContain("58 connections are open");
  state.nowMs = 120_000;
  expect(budget.recentlyRefused).toBe(0);
  await client();
  expect(budget.recentlyRefused).toBe(1);
});
