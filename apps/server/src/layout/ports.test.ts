import { createServer } from "node:net";
import { expect, test } from "vitest";
import { choosePorts, portBlock, withBrokerPorts } from "./ports.ts";

const request = { brokers: 3, controllers: 0, host: "127.0.0.1" };

test("the port block of 8080 matches the manual, and shifts with --port", () => {
  expect(portBlock(8080, 3, 1)).toEqual({
    gateway: 8080,
    brokers: [
      { kafka: 9092, peer: 9192, http: 8092 },
      { kafka: 9093, peer: 9193, http: 8093 },
      { kafka: 9094, peer: 9194, http: 8094 },
    ],
    controllers: [9292],
  });
  expect(portBlock(18080, 1, 0).brokers[0]).toEqual({ kafka: 19092, peer: 19192, http: 18092 });
});

test("no two listeners of the largest cluster share a port", () => {
  const { gateway, brokers, controllers } = portBlock(8080, 32, 9);
  const all = [gateway, ...controllers, ...brokers.flatMap(({ kafka, peer, http }) => [kafka, peer, http])];
  expect(new Set(all).size).toBe(all.length);
});

test("port 0 picks distinct free ports", async () => {
  const chosen = await choosePorts({ ...request, port: 0, controllers: 2 });
  if (!chosen.ok) throw new Error(chosen.message);
  const { gateway, brokers, controllers } = chosen.value;
  const all = [gateway, ...controllers, ...brokers.flatMap(({ kafka, peer, http }) => [kafka, peer, http])];
  expect(all.length).toBe(12);
  expect(new Set(all).size).toBe(12);
  // All ports come from the cluster's reserved range.
  expect(Math.max(...all) - Math.min(...all)).toBeLessThan(256);
});

test("the error for a port in use names its listener", async () => {
  // Below the OS's ephemeral range, so that no outgoing connection takes a port of the block.
  let gateway = 11_000 + (process.pid % 1_000);
  while (!(await choosePorts({ ...request, port: gateway })).ok) gateway += 1_501;
  const taken = portBlock(gateway, 3, 0).brokers[1]!.peer;
  const squatter = createServer();
  await new Promise<void>((resolve) => squatter.listen(taken, "127.0.0.1", resolve));
  const chosen = await choosePorts({ ...request, port: gateway });
  squatter.close();
  expect(chosen.ok ? "" : chosen.message).toContain(`Port ${taken} (broker 2, peers) on 127.0.0.1 is in use`);
});

test("an address of another host is rejected", async () => {
  const chosen = await choosePorts({ ...request, port: 0, host: "203.0.113.7" });
  expect(chosen.ok ? "" : chosen.message).toContain("203.0.113.7 is not an address of this machine");
});

test("clusters that start concurrently get disjoint ports", async () => {
  const chosen = await Promise.all(Array.from({ length: 12 }, () => choosePorts({ ...request, port: 0 })));
  const ports = chosen.flatMap((one) =>
    one.ok ? one.value.brokers.flatMap(({ kafka, peer, http }) => [kafka, peer, http]) : [],
  );
  expect(ports.length).toBe(12 * 9);
  expect(new Set(ports.map((port) => port >> 8)).size).toBe(12);
  expect(new Set(ports).size).toBe(ports.length);
});

test("UR2 an added broker gets the ports that the next start gives it", async () => {
  let port = 11_000;
  while (!(await choosePorts({ ...request, brokers: 4, port, isSecured: true })).ok) port += 7;
  const added = await withBrokerPorts(portBlock(port, 3, 0, true), 3, { ...request, port });
  expect(added).toEqual({ ok: true, value: portBlock(port, 4, 0, true) });
});
