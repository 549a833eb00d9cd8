/** A real PostgreSQL for the tests of one file. */
import { execFileSync } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, onTestFinished } from "vitest";
import {
  type OtherServer,
  SERVER_FOLDERS,
  initdb,
  startPostgres,
} from "../../../e2e/fixtures/connect/other-servers.ts";
import { installed } from "../../../e2e/fixtures/manual/installed.ts";
import { cachedDirectory } from "../../../e2e/tools/runner/user-cache.ts";

const INITDB_ARGS = ["--locale", "C", "--wal-segsize", "1"];

/** Copying the result of an earlier `initdb` is several times faster than running it. */
function initializeFromCache(program: string, pgdata: string): void {
  // Unlike cpSync, it keeps the owner.
  const copy = (from: string, to: string) => execFileSync("cp", ["-Rp", from, to]);
  const cached = cachedDirectory("initdb", [program, String(statSync(program).mtimeMs), ...INITDB_ARGS], (dir) => {
    initdb(program, pgdata, INITDB_ARGS);
    copy(pgdata, join(dir, "data"));
    return null;
  });
  if (cached.ok && !existsSync(pgdata)) copy(join(cached.dir, "data"), pgdata);
}

export interface TestPostgres {
  /** On 127.0.0.1, with the superuser `vitrine`, who needs no password. */
  readonly port: number;
  /** A connection that is closed with the test. */
  connect(database?: string): Promise<pg.Client>;
  restart(): Promise<void>;
}

/** Runs a server for the tests of the enclosing file or `describe`. They are skipped if PostgreSQL is missing. */
export function usePostgres(): TestPostgres {
  const program = installed("postgres", SERVER_FOLDERS);
  let server: OtherServer | undefined;
  if (program.ok) beforeAll(async () => void (server = await startPostgres(program.path, initializeFromCache)));
  else beforeEach(({ skip }) => skip(program.reason));
  afterAll(() => server?.[Symbol.asyncDispose]());
  return {
    get port() {
      return server!.port;
    },
    restart: () => server!.end("SIGINT").then(() => server!.start()),
    async connect(database = "postgres") {
      const client = new pg.Client({ host: "127.0.0.1", port: server!.port, user: "vitrine", database });
      // The next query reports it.
      client.on("error", () => undefined);
      await client.connect();
      onTestFinished(() => client.end());
      return client;
    },
  };
}
