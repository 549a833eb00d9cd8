import { expect, test } from "vitest";
import { nodeListeners } from "./node-listeners.ts";

const COMBINED = { roles: { broker: true, controller: true }, voter: { host: "voter", port: 9093 }, hostname: "box" };
const BROKER = { roles: { broker: true, controller: false }, voter: undefined, hostname: "box" };
const resolve = (settings: Record<string, string>, node: typeof COMBINED | typeof BROKER = COMBINED) =>
  nodeListeners(new Map(Object.entries(settings)), node);

test("the controller listener is the peer listener, and an empty host is advertised as the host name", () => {
  expect(
    resolve({ listeners: "plaintext://:9092,CONTROLLER://:9093", "controller.listener.names": "CONTROLLER" }),
  ).toEqual({
    listen: { clients: [{ name: "PLAINTEXT", host: "", port: 9092 }], peer: { host: "", port: 9093 }, http: null },
    advertised: {
      clients: [{ name: "PLAINTEXT", host: "box", port: 9092 }],
      peer: { host: "voter", port: 9093 },
      http: null,
      internal: { host: "voter", port: 9093 },
    },
  });
});

test("a broker that is not a voter advertises PEER and HTTP at its inter-broker host", () => {
  const settings = {
    listeners: "OUT://:9092,PLAINTEXT://:19092,PEER://0.0.0.0:9192,HTTP://0.0.0.0:8092",
    "advertised.listeners": "OUT://localhost:9092,PLAINTEXT://broker-4:19092",
    "listener.security.protocol.map": "OUT:PLAINTEXT,PLAINTEXT:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
  };
  const { peer, http } = resolve(settings, BROKER).advertised;
  expect([peer.host, http?.host]).toEqual(["broker-4", "broker-4"]);
});

test("gateways use a client listener that is advertised as it is bound", () => {
  expect(resolve({ listeners: "CLIENT://10.0.0.1:9092,PEER://10.0.0.1:9192" }).advertised.internal).toBeUndefined();
});

test("the form with CLIENT and PEER may bind to 0.0.0.0 without advertised.listeners", () => {
  const { clients } = resolve({ listeners: "CLIENT://0.0.0.0:9092,PEER://0.0.0.0:9192" }).advertised;
  expect(clients).toEqual([{ name: "CLIENT", host: "box", port: 9092 }]);
});
