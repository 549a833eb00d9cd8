/** Both ends of the supervisor's IPC channels. Messages pass through JSON, as between processes. */
import type { ChildProcess } from "node:child_process";
import { EventEmitter } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { childEnv } from "./child-env.ts";
import { readFromChild } from "./control-messages.ts";
import { HoldChannel } from "./hold-channel.ts";
import { RemoteProcessControl } from "./remote-process-control.ts";

const overIpc = (message: object): unknown => JSON.parse(JSON.stringify(message));

test("the supervisor reads each request as it was made, and each caller gets its own result", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const received: unknown[] = [];
  const control = new RemoteProcessControl((message) => received.push(readFromChild(overIpc(message))), []);
  const results = Promise.all([
    control.run({ verb: "freeze", kind: "controller", id: 7, lent: true }),
    control.run({ verb: "kill", kind: "broker", id: 8 }),
    control.resize({ remove: 9, dryRun: true }),
    control.resize({ remove: null }),
    control.setRegistryOutage("hang"),
  ]);
  control.playFullDisk(11, 500);
  control.damageLabReplica(12);
  expect(received).toEqual([
    { type: "command", requestId: 1, command: { verb: "freeze", kind: "controller", id: 7, lent: true } },
    { type: "command", requestId: 2, command: { verb: "kill", kind: "broker", id: 8, lent: false } },
    { type: "resize", requestId: 3, command: { remove: 9, dryRun: true } },
    { type: "resize", requestId: 4, command: { remove: null, dryRun: false } },
    { type: "registry-outage", requestId: 5, command: "hang" },
    { type: "full-disk", broker: 11, forMs: 500 },
    { type: "damage-lab-replica", broker: 12 },
  ]);
  for (const id of [4, 1, 5, 3]) control.settle(id, { ok: true, id });
  vi.runAllTimers();
  control.settle(2, { ok: true, id: 2 });
  expect(await results).toMatchObject([{ id: 1 }, { ok: false, reason: "failed" }, { id: 3 }, { id: 4 }, { id: 5 }]);
});

test("a child's other messages keep their fields, and invalid ones are dropped", () => {
  const valid = [
    { type: "ready" },
    { type: "failed", message: "port in use" },
    { type: "standby", message: "another history" },
    { type: "signal", signal: "SIGINT" },
    { type: "isolation", isolated: true },
    { type: "stop-workers" },
    { type: "reset-hold", waitingFor: "a reset" },
    { type: "reset-hold", waitingFor: null },
    { type: "report-services" },
    { type: "admin-password", password: "secret" },
  ];
  expect(valid.map(readFromChild)).toEqual(valid);
  const command = (fields: object) => ({
    type: "command",
    requestId: 1,
    command: { verb: "kill", kind: "broker", id: 1, ...fields },
  });
  const invalid = [
    null,
    "ready",
    { type: "other" },
    ...[{ verb: "pause" }, { kind: "gateway" }, { id: "1" }].map(command),
  ];
  expect(invalid.filter((message) => readFromChild(message) !== null)).toEqual([]);
});

test("IN16 a hold is set when the child confirms it or exits, and a new child gets the latest one", async () => {
  const fork = () => {
    const sent: { id: number; hold: unknown }[] = [];
    const child = Object.assign(new EventEmitter(), { connected: true, send: (message: never) => sent.push(message) });
    channel.attach(child as unknown as ChildProcess);
    return { child, sent };
  };
  const channel = new HoldChannel();
  const applied: string[] = [];
  const set = (waitingFor: string) => channel.set({ waitingFor, only: null }).then(() => applied.push(waitingFor));
  await set("before the fork");
  const { child, sent } = fork();
  const [second, third] = [set("second"), set("third")];
  child.emit("message", { type: "hold-applied", id: sent[2]!.id });
  await third;
  expect(applied).toEqual(["before the fork", "third"]);
  child.emit("exit");
  await second;
  expect(sent).toMatchObject(["before the fork", "second", "third"].map((waitingFor) => ({ hold: { waitingFor } })));
  expect(fork().sent).toMatchObject([{ hold: { waitingFor: "third" } }]);
});

test("a child inherits neither the password nor the settings that the supervisor has merged into its file", () => {
  const names = ["ADMIN_PASSWORD", "SET_ADVERTISED_LISTENERS", "SET_SUPER_USERS", "SET_NUM_PARTITIONS"];
  for (const name of names) vi.stubEnv(`VITRINE_${name}`, "1");
  const inherited = (isSecured: boolean) => names.filter((name) => `VITRINE_${name}` in childEnv(isSecured));
  expect([inherited(false), inherited(true)]).toEqual([names.slice(2), names.slice(3)]);
});
