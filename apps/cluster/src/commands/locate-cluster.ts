/** Finds the HTTP address and token of the cluster that a command should use. */
import { resolve } from "node:path";
import { askLock, livingOf, readLock } from "../data-directory/cluster-lock.ts";
import { commandFor } from "../command-name.ts";
import { type Outcome, refused } from "../outcome.ts";

/** The options added by `withClusterOptions`. */
export interface ClusterOptions {
  readonly url?: string;
  readonly dataDir?: string;
  readonly token?: string;
}

export interface ClusterLocation {
  /** Includes any path prefix; has no trailing slash and no `/v1`. */
  readonly url: string;
  /** null if none was given. Most routes need none. */
  readonly token: string | null;
}

/** Precedence: `--url`, `--data-dir`, `VITRINE_URL`, the default data directory. */
export function locateCluster(options: ClusterOptions, env = process.env): Outcome<ClusterLocation> {
  const dataDir = options.dataDir ?? "data";
  const given = options.url ?? (options.dataDir === undefined ? env.VITRINE_URL || undefined : undefined);
  if (given === undefined) return locateLocal(dataDir, options.token);
  const parsed = URL.parse(/^[a-z][a-z\d+.-]*:\/\//i.test(given) ? given : `http://${given}`);
  const source = options.url === undefined ? "VITRINE_URL" : "--url";
  if (parsed === null || !["http:", "https:"].includes(parsed.protocol))
    return refused(`${source} must be an HTTP address such as http://localhost:8080, not ${given}.`);
  if (parsed.username !== "" || parsed.password !== "")
    return refused(`${source} must not contain a user name or password; pass a token with --token.`);
  const url = `${parsed.origin}${parsed.pathname.replace(/\/+$/, "")}`;
  // A data directory's token is only ever sent to that directory's own gateway.
  const local = readLock(dataDir)?.ready;
  const localToken = local?.gateway === url ? local.token : null;
  return { ok: true, value: { url, token: options.token ?? (env.VITRINE_TOKEN || localToken) } };
}

function locateLocal(dataDir: string, token: string | undefined): Outcome<ClusterLocation> {
  const lock = askLock(dataDir);
  if (!lock.ok) return lock;
  if (lock.value === null || livingOf([lock.value]).length === 0)
    return refused(
      `No cluster is running in ${resolve(dataDir)}. Start one with \`${commandFor("up", dataDir)}\`, ` +
        "or select another with --data-dir, --url or VITRINE_URL.",
    );
  const { ready } = lock.value;
  if (ready === null) return refused(`The cluster in ${resolve(dataDir)} is still starting. Retry when it is ready.`);
  return { ok: true, value: { url: ready.gateway, token: token ?? ready.token } };
}
