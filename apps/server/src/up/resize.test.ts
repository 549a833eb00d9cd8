/** UR1 to UR5 on a real data directory. The supervisor only keeps its list of processes. */
import { existsSync, mkdirSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { valueOf } from "../../test/value-of.ts";
import { openDataDirectory } from "../data-directory/data-directory.ts";
import { type NodeSpec, planLayout } from "../layout/layout.ts";
import { choosePorts } from "../layout/ports.ts";
import type { Supervisor } from "../supervisor/supervisor.ts";
import { planNetwork } from "./network-plan.ts";
import { resizer } from "./resize.ts";
import { parseUpOptions } from "./up-options.ts";

function openDirectory() {
  const directory = valueOf(openDataDirectory(temporaryDirectory(), { brokers: 3, controllers: null }));
  onTestFinished(() => directory.release());
  valueOf(directory.save(directory.cluster));
  return directory;
}

test("a broker is added with a new id and its own ports, and only such a broker is removed", async () => {
  const [directory, options] = [openDirectory(), valueOf(parseUpOptions({ port: "0" }))];
  const { cluster, path: dataDir } = directory;
  const ports = valueOf(await choosePorts({ port: 0, host: options.host, brokers: 3, controllers: 0 }));
  const atStart = { cluster, ports, dataDir, host: options.host, rackPrefix: null };
  const processes = new Set(planLayout(atStart).nodes.map((spec) => ({ spec })));
  const supervisor = {
    get processes() {
      return [...processes];
    },
    add: async (spec: NodeSpec) => {
      mkdirSync(spec.dir);
      processes.add({ spec });
      return null;
    },
    remove: async (one: { spec: NodeSpec }) => processes.delete(one),
  } as unknown as Supervisor;
  const run = { directory, options, listeners: null, security: null, progress: { process: () => undefined } };
  const resize = resizer(
    run as unknown as Parameters<typeof resizer>[0],
    atStart,
    () => true,
    () => undefined,
  );
  const change = async (remove: number | null, dryRun = false) => {
    const result = await resize(supervisor, { remove, dryRun });
    return [result.ok ? result.id : result.detail, directory.saved().brokers.join()];
  };

  expect(await change(null, true)).toEqual([4, "1,2,3"]);
  expect(await Promise.all([change(null), change(null)])).toEqual([
    [4, "1,2,3,4"],
    [expect.stringContaining("another broker is being added"), expect.anything()],
  ]);
  expect(await change(null)).toEqual([5, "1,2,3,4,5"]);
  const specs = Array.from(processes, ({ spec }) => spec);
  expect(new Set(specs.map(({ properties }) => properties["listeners"])).size).toBe(5);
  expect(await change(2)).toEqual([expect.stringContaining("node 2 is a voter"), "1,2,3,4,5"]);
  expect(await change(4, true)).toEqual([4, "1,2,3,4,5"]);
  expect(await change(4)).toEqual([4, "1,2,3,5"]);
  expect(specs.slice(3).map(({ dir }) => existsSync(dir))).toEqual([false, true]);
  expect(await change(4)).toEqual(["broker 4 has already been removed", "1,2,3,5"]);
});

test("a start has listeners only for an advertised host, and security only if it is asked for", async () => {
  const planOf = async (raw: object) =>
    valueOf(
      await planNetwork(valueOf(parseUpOptions({ port: "0", ...raw })), openDirectory(), {
        warn: (text) => expect.fail(text),
      }),
    );
  const plain = await planOf({});
  expect([plain.listeners, plain.isSecured, plain.requiredSettings, valueOf(await plain.openSecurity())]).toEqual([
    null,
    false,
    [],
    null,
  ]);
  expect((await planOf({ advertisedHost: "192.0.2.7" })).listeners?.clients).toMatchObject([
    { advertisedHost: "192.0.2.7" },
  ]);
});
