import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeBundle } from "./bundle.ts";

test("an added host has the first host's settings and its own identity, and the others do not change", async () => {
  const out = mkdtempSync(join(tmpdir(), "vitrine-bundle-"));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const read = (path: string) => readFileSync(join(out, path), "utf8");
  const add = (...addHost: string[]) => writeBundle({ out, addHost });
  await expect(add("b.example")).rejects.toThrow("needs the cluster's bundle");
  await writeBundle({ out, host: ["a.example"] });
  const first = { ...JSON.parse(read("a.example/broker.json")), "num.partitions": "7" };
  writeFileSync(join(out, "a.example/broker.json"), JSON.stringify({ ...first, "broker.rack": "a" }));
  const files = () => ["gateway.json", "security/node-1.pem"].map((name) => read(`a.example/${name}`));
  const before = files();

  await expect(add("A.example")).rejects.toThrow("already in the bundle");
  for (const name of ["", "..", "b.example:1", "operator"]) await expect(add(name)).rejects.toThrow("a host name");
  expect(await add("b.example", "c.example")).toContain("c.example (node 3, not a voter)");
  expect(files()).toEqual(before);
  expect(JSON.parse(read("c.example/broker.json"))).toEqual({
    ...first,
    "node.id": "3",
    "process.roles": "broker",
    "advertised.listeners": first["advertised.listeners"].replaceAll("a.example", "c.example"),
    "vitrine.http.allowed.hosts": "c.example",
    "ssl.keystore.location": expect.stringContaining("node-3.pem"),
  });
  rmSync(join(out, "operator/security/cluster-ca.pem"));
  await expect(add("d.example")).rejects.toThrow("needs the CA");
});
