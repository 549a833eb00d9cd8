import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../../../test/temporary-directory.ts";
import { newClusterFile, storedClusterFile } from "../../data-directory/cluster-file.ts";
import { randomIdentity } from "../../data-directory/data-directory.ts";
import { readVariables } from "./read-variables.ts";

const CLUSTER = newClusterFile({ brokers: 1, controllers: 0 }, randomIdentity());
const DIRECTORIES = {
  empty: {},
  unsecured: { "cluster.json": storedClusterFile(CLUSTER) },
  secured: { "cluster.json": storedClusterFile({ ...CLUSTER, isSecured: true }) },
};

test.each([
  ["empty", {}, false, false],
  ["unsecured", {}, false, false],
  ["secured", {}, false, true],
  ["unsecured", {}, true, true],
  ["empty", { secure: true }, false, true],
  ["secured", { secure: false }, true, false],
] as const)(
  "CV8 the console's security: %s directory, options %j, VITRINE_SECURE=%s",
  (kind, raw, secures, isSecured) => {
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("KAFKA_LOG_DIRS", temporaryDirectory(DIRECTORIES[kind]));
    vi.stubEnv("VITRINE_CONSOLE", "true");
    const read = readVariables(raw, secures);
    if (!read.ok) throw new Error(read.message);
    expect(read.value.options.insecure).toBe(isSecured ? undefined : true);
  },
);
