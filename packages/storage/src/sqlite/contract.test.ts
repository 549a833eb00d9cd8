/**
 * The SQLite store passes the same contract as the in-memory store, even if every commit starts a new file and old
 * files are emptied constantly.
 */
import { describeLogStoreContract, type LogStoreHarness } from "@vitrine/storage/log/contract";
import { freshDir, removeDir, type TestOptions, TestStore } from "../../test/sqlite/open-store.ts";

async function open(dir: string, options: TestOptions): Promise<LogStoreHarness> {
  const files = { segmentBytes: 1, copyForwardBelow: 2, maintenanceIntervalMs: 2 };
  const test = await TestStore.open(dir, { ...files, ...options });
  return {
    store: test.store,
    step: () => test.step(),
    crash: async () => {
      await test.disk.abandon();
      return open(dir, options);
    },
    reopen: () => open(dir, options),
    dispose: async () => {
      await test.disk.abandon();
      removeDir(dir);
    },
  };
}

describeLogStoreContract("SQLite", ({ tailBytesMax }) => open(freshDir(), { tailBytesMax, staging: "never" }), {
  runs: 3,
});

// Without a timer, entries stay staged until a query, a direct commit or a restart needs them.
const STAGED = { staging: "always", indexIntervalMs: 3_600_000 } as const;
describeLogStoreContract("SQLite, staged", ({ tailBytesMax }) => open(freshDir(), { tailBytesMax, ...STAGED }), {
  runs: 3,
});

// Sealed files stay, so that their segments accumulate.
const PACKED = { segmentRowsMax: 0, unpackedProducersMax: 0, copyForwardBelow: 0 } as const;
describeLogStoreContract("SQLite, packed", ({ tailBytesMax }) => open(freshDir(), { tailBytesMax, ...PACKED }), {
  runs: 3,
});
