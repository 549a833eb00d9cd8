/**
 * Downloads, compiled tools and reference results that outlive a clone. An entry's name includes a hash of its inputs,
 * so clones of different commits can share the cache, and deleting any entry is safe.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, chmodSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";

const { VITRINE_TEST_CACHE, XDG_CACHE_HOME, LOCALAPPDATA } = process.env;

export const USER_CACHE = resolve(
  VITRINE_TEST_CACHE || join(XDG_CACHE_HOME || LOCALAPPDATA || join(homedir(), ".cache"), "vitrine-tests"),
);

/** Where an entry is, or will be. `inputs`: every version, flag and source text that its contents depend on. */
export function cachePath(name: string, inputs: readonly string[]): string {
  const hash = createHash("sha256").update(JSON.stringify([process.platform, process.arch, ...inputs]));
  return join(USER_CACHE, `${name}-${hash.digest("hex").slice(0, 16)}`);
}

/** An entry under construction. It is removed unless published, so a failed build leaves no partial entry. */
export class CacheDraft implements Disposable {
  readonly dir: string;
  readonly #path: string;

  constructor(path: string) {
    mkdirSync(dirname(path), { recursive: true });
    this.#path = path;
    this.dir = mkdtempSync(`${path}.draft-`);
    // Some servers run as another user.
    chmodSync(this.dir, 0o755);
  }

  /** If another process has published the same entry meanwhile, that one is kept. */
  publish(): void {
    try {
      renameSync(this.dir, this.#path);
    } catch (error) {
      if (!existsSync(this.#path)) throw error;
    }
  }

  [Symbol.dispose](): void {
    rmSync(this.dir, { recursive: true, force: true });
  }
}

export type CachedDirectory =
  | { readonly ok: true; readonly dir: string }
  | { readonly ok: false; readonly reason: string };

/** `fill` runs only if the entry is missing, in a directory that is then renamed. It returns why it failed, or null. */
export function cachedDirectory(
  name: string,
  inputs: readonly string[],
  fill: (dir: string) => string | null,
): CachedDirectory {
  const dir = cachePath(name, inputs);
  if (!existsSync(dir)) {
    using draft = new CacheDraft(dir);
    const reason = fill(draft.dir);
    if (reason !== null) return { ok: false, reason };
    draft.publish();
  }
  return { ok: true, dir };
}
