import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { captured } from "../../../cli/test/command-runner.ts";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { readAdminFile } from "../node/security/admin-file.ts";
import { writeBundle } from "./bundle.ts";
import { resetPassword } from "./reset-password.ts";
import { securityFiles } from "./security-files.ts";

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

test("names are added and removed without a change to other settings, and a rejected change writes nothing", async () => {
  const out = mkdtempSync(join(tmpdir(), "vitrine-bundle-"));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const read = (path: string) => readFileSync(join(out, path), "utf8");
  const namesOf = (host: string) => JSON.parse(read(`${host}/security/allowed-hosts.json`));
  await expect(writeBundle({ out, removeAllowedHost: ["x.test"] })).rejects.toThrow("needs the cluster's bundle");
  await writeBundle({ out, host: ["a.test", "b.test"], allowedHost: ["old.test", "a.test"] });
  const settings = { ...JSON.parse(read("b.test/broker.json")), "broker.rack": "b" };
  writeFileSync(join(out, "b.test/broker.json"), JSON.stringify(settings));
  const before = read("operator/bundle.json");
  for (const [options, message] of [
    [{ allowedHost: ["https://lb.test"] }, "one host name"],
    [{ removeAllowedHost: ["b.test"] }, "The bundle has: old.test, a.test"],
    [{ allowedHost: ["old.test"], removeAllowedHost: ["old.test"] }, "both added and removed"],
    [{ allowedHost: ["lb.test"], addHost: ["c.test"] }, "in a separate run"],
    [{ host: ["a.test", "b.test", "lb.test"] }, "use --allowed-host to add a load balancer's name"],
  ] as const)
    await expect(writeBundle({ out, ...options })).rejects.toThrow(message);
  expect(read("operator/bundle.json")).toBe(before);

  const change = { out, allowedHost: ["LB.test", "[::2]"], removeAllowedHost: ["Old.test", "a.test"] };
  expect(await writeBundle(change)).toBe(await writeBundle(change));
  expect([namesOf("a.test"), namesOf("b.test")]).toEqual([
    { allowed: ["lb.test", "[::2]"], removed: ["old.test"] },
    { allowed: ["lb.test", "[::2]"], removed: ["old.test", "a.test"] },
  ]);
  expect(JSON.parse(read("b.test/broker.json"))).toEqual(settings);
  await writeBundle({ out, allowedHost: ["old.test", "a.test"] });
  expect(namesOf("b.test").removed).toEqual([]);
  rmSync(join(out, "operator/security/cluster-ca.pem"));
  await expect(writeBundle({ out, allowedHost: ["new.test"] })).rejects.toThrow("needs the CA");
});

test("a password reset rewrites the files of its own directory only, and redirects from the bundle's", async () => {
  const root = temporaryDirectory({ password: "the new password\n" });
  const out = join(root, "bundle");
  await writeBundle({ out, host: ["a.test", "b.test"] });
  const reset = (dir: string) =>
    captured(() => resetPassword({ dataDir: join(out, dir), passwordFile: join(root, "password") }));
  const changed = () =>
    ["operator", "a.test", "b.test"].filter(
      (dir) => readAdminFile(securityFiles(join(out, dir)).admin).password === "the new password",
    );
  expect([(await reset("")).exitCode, (await reset("a.test/data")).exitCode, changed()]).toEqual([1, 1, []]);
  expect([(await reset("b.test")).stdout, changed()]).toEqual([
    expect.stringContaining("a stopped one when it starts"),
    ["b.test"],
  ]);
  expect([(await reset("operator")).stdout, changed()]).toEqual([
    expect.stringContaining("copy that file"),
    ["operator", "b.test"],
  ]);
  expect(readFileSync(securityFiles(join(out, "operator")).curlConfig, "utf8")).toContain("admin:the new password");
});
