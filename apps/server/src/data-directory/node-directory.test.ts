import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Offset, ZERO_UUID } from "@vitrine/core";
import { emptyImage } from "@vitrine/metadata";
import { openSqliteLogStore } from "@vitrine/storage/sqlite";
import { peekDirectoryIdentity } from "@vitrine/storage/sqlite/identity";
import { expect, onTestFinished, test, vi } from "vitest";
import { hasCluster } from "../container/image-settings.ts";
import { readVolume } from "../container/member/member-volume.ts";
import { checkDirectory, recordMembership } from "../node/directory-checks.ts";
import { applyStep } from "../quorum/steps.ts";
import { openDataDirectory } from "./data-directory.ts";
import { establishedFileOf } from "./established.ts";
import { assertOwner, checkOwners } from "./node-directory.ts";

const TIMEOUT = { timeout: 120_000 };
const OK = { ok: true, value: undefined };
const ONE = { clusterId: "east", nodeId: 1 };
const silent = () => {};
const rejection = (text: string) => ({ ok: false, message: expect.stringContaining(text) });

function directories() {
  const path = mkdtempSync(join(tmpdir(), "vitrine-nodes-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return { path, dir: join(path, "broker-1"), file: establishedFileOf(path) };
}

async function open(dir: string, identity?: typeof ONE): Promise<void> {
  await (await openSqliteLogStore({ dir, durability: "os", ...(identity && { identity }) })).close(-1);
}

const filesOf = (dir: string) => readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), "base64")]);
const voter = (nodeId: number, port = 0) => ({ nodeId, host: "127.0.0.1", port });

test("ND1 ND2 a directory opens only for its owner, and a rejection changes nothing", TIMEOUT, async () => {
  const { dir } = directories();
  await open(dir, ONE);
  const before = filesOf(dir);
  for (const other of [
    { clusterId: "east", nodeId: 2 },
    { clusterId: "west", nodeId: 1 },
  ]) {
    const message = `belongs to node 1 of cluster east, not to node ${other.nodeId} of cluster ${other.clusterId}`;
    await expect(open(dir, other)).rejects.toThrow(message);
    expect(() => assertOwner(dir, other)).toThrow(message);
    expect(await checkOwners(other.clusterId, [{ id: other.nodeId, dir }])).toEqual(rejection(message));
  }
  expect(filesOf(dir)).toEqual(before);
  await open(dir, ONE);
});

test("ND3 a directory without an owner is judged by its broker.json, and adopted when ready", TIMEOUT, async () => {
  const { dir } = directories();
  mkdirSync(dir);
  writeFileSync(join(dir, "broker.json"), JSON.stringify({ "cluster.id": "east", "node.id": "2" }));
  expect(await checkOwners("east", [{ id: 1, dir }]), "without data").toEqual(OK);
  await open(dir);
  expect(await checkOwners("east", [{ id: 1, dir }])).toEqual(rejection("node 2 of cluster east, not to node 1"));
  expect(await checkOwners("west", [{ id: 2, dir }])).toEqual(rejection("node 2 of cluster east, not to node 2"));
  vi.stubEnv("VITRINE_SET_NODE_ID", "1");
  expect(await checkOwners("east", [{ id: 1, dir }])).toEqual(OK);
  vi.unstubAllEnvs();

  const before = peekDirectoryIdentity(dir);
  await open(dir, { clusterId: "west", nodeId: 1 });
  expect(peekDirectoryIdentity(dir)).toEqual(before);
  recordMembership({ ...ONE, dataDir: dir, voters: [] }, undefined, silent);
  expect(peekDirectoryIdentity(dir)).toEqual({ ...before, owner: ONE });
  expect(await checkOwners("east", [{ id: 1, dir }]), "the record outranks broker.json").toEqual(OK);
});

test("ND3 without a broker.json, the registration in its own metadata decides", TIMEOUT, async () => {
  const { dir } = directories();
  await open(dir);
  const broker = {
    id: 2,
    epoch: 1,
    incarnationId: ZERO_UUID,
    endpoints: [],
    features: new Map(),
    rack: null,
    fenced: true,
    inControlledShutdown: false,
    diskFault: null,
    faults: [],
    logDirs: [peekDirectoryIdentity(dir)!.directoryId],
  };
  const image = { ...emptyImage(""), offset: Offset(5), epoch: 1, brokers: new Map([[2, broker]]) };
  await applyStep({
    type: "install",
    dir,
    endOffset: 0,
    metadata: { image, lineage: { generation: 0, createdMs: 1 } },
  });
  const before = filesOf(dir);
  expect(await checkOwners("east", [{ id: 1, dir }])).toEqual(rejection("belongs to node 2"));
  expect(await checkOwners("east", [{ id: 2, dir }])).toEqual(OK);
  expect(filesOf(dir)).toEqual(before);
});

test("ND4 node data without cluster.json is not a new cluster or an empty volume", TIMEOUT, async () => {
  const { path, dir } = directories();
  await open(dir, ONE);
  const missing = rejection(`cluster.json is missing, but ${dir} has data of cluster east`);
  expect(openDataDirectory(path, { brokers: 1, controllers: null })).toEqual(missing);
  expect(readVolume(path)).toEqual(missing);
  expect(hasCluster(path)).toBe(true);
  expect(readdirSync(path)).toEqual(["broker-1"]);
  writeFileSync(join(dir, "broker.json"), JSON.stringify({ "vitrine.http.authentication.enable": "true" }));
  expect(readVolume(path)).toEqual(rejection("cluster east, which last ran with security"));
});

test("ND5 a sole voter that has been ready does not start without data", TIMEOUT, async () => {
  const { dir, file } = directories();
  const node = { ...ONE, dataDir: dir, voters: [voter(1)] };
  expect(await checkDirectory(node, file, silent), "a first start").toEqual(OK);
  await open(dir, ONE);
  recordMembership(node, file, silent);
  expect(await checkDirectory(node, file, silent)).toEqual(OK);
  rmSync(dir, { recursive: true });
  expect(await checkDirectory(node, file, silent)).toEqual(rejection(`delete ${file}`));
  expect(existsSync(dir)).toBe(false);
  expect(await checkDirectory({ ...node, clusterId: "west" }, file, silent), "another cluster").toEqual(OK);
  expect(await checkDirectory({ ...node, voters: [voter(2)] }, file, silent), "an observer").toEqual(OK);
});

test("ND6 a voter that has lost its data waits until another one listens", TIMEOUT, async () => {
  const { dir, file } = directories();
  writeFileSync(file, "east\n");
  const server = createServer((socket) => socket.destroy());
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  let probes = 0;
  const other = {
    ...voter(2),
    // No socket listens on port 0.
    get port() {
      return ++probes < 3 ? 0 : (server.address() as AddressInfo).port;
    },
  };
  expect(await checkDirectory({ ...ONE, dataDir: dir, voters: [voter(1), other] }, file, silent)).toEqual(OK);
  expect(probes).toBe(3);
});
