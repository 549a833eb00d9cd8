/**
 * Loads the CommonJS chunks of the built programs, and caches their compiled code. Node's own compile cache is taken
 * before a file runs, when V8 has compiled almost none of its functions. This one is taken afterwards, so it holds
 * every function that a start calls.
 *
 * A process and its threads load only from the chunk file that it has open. They therefore keep working when the
 * installation is replaced or removed, and never run code of two releases.
 */
import type { Script } from "node:vm";
import type { WorkerOptions } from "node:worker_threads";
import { describeReplacement, isInstalled, type RunningBuild } from "../../server/src/running-build.ts";
import { ChunkFile, isCompressed } from "./chunk-file.ts";

// An import would run every getter of these modules, and thereby load others.
const fs = process.getBuiltinModule("node:fs");
const path = process.getBuiltinModule("node:path");
const threads = process.getBuiltinModule("node:worker_threads");
const vm = process.getBuiltinModule("node:vm");
const { fileURLToPath } = process.getBuiltinModule("node:url");
const { createRequire } = process.getBuiltinModule("node:module");
const { cachedDataVersionTag } = process.getBuiltinModule("node:v8");
const { crc32, zstdCompressSync, zstdDecompressSync } = process.getBuiltinModule("node:zlib");

/** The time after the last load by which a start or a first request has run its functions. */
export const SAVE_AFTER_MS = 3_000;
/** `thread-start.ts` in the chunk file. Node evaluates it, so it is neither wrapped nor cached. */
export const THREAD_START = "thread-start.js";
const CHECKSUM_BYTES = 4;
/** The larger chunks make up most of the cache. Decompressing the many small ones would cost more than it saves. */
const COMPRESSED_FROM_BYTES = 2_000;
/** Has no line break, so that stack traces keep their line numbers. */
const WRAPPER = "(function (exports, require, module, __filename, __dirname, importModule, requireChunk) {";

interface CompiledChunk {
  readonly name: string;
  readonly script: Script;
  readonly sourceChecksum: number;
}

/** Returns the exports of the program's entry module. */
export function loadProgram(build: RunningBuild, name: string): unknown {
  const loader = new ChunkLoader(build, name);
  // A failed start has run few of the functions that the next one needs.
  process.once("exit", (code) => code === 0 && loader.save());
  return loader.require(`./${name}.cjs`);
}

export class ChunkLoader {
  readonly #build: RunningBuild;
  readonly #chunks: ChunkFile;
  readonly #requireExternal: NodeJS.Require;
  readonly #modules = new Map<string, { exports: unknown }>();
  /** null if nothing is cached. */
  readonly #cacheDir: string | null;
  /** The chunks that were loaded since the last save. */
  #recent: CompiledChunk[] = [];
  /** A chunk that was not cached probably calls new functions of the others, so all recent ones are saved with it. */
  #hasMissed = false;
  readonly #saveTimer = setTimeout(() => this.#saveGradually(), SAVE_AFTER_MS).unref();

  /** Programs call different functions of the chunks that they share, so each has its own cache. */
  constructor(build: RunningBuild, program: string) {
    const { dir, cacheRoot } = build;
    this.#build = build;
    this.#chunks = new ChunkFile(build);
    this.#requireExternal = createRequire(path.join(dir, program));
    const key = [process.version, process.arch, process.getuid?.() ?? "user", crc32(dir), program].join("-");
    this.#cacheDir = cacheRoot === null ? null : path.resolve(cacheRoot, key);
  }

  /** Returns the exports of a chunk, named `./FILE`, or of a module that is not bundled. */
  readonly require = (id: string): unknown => {
    if (id === "node:worker_threads") return { ...threads, Worker: this.#workerClass() };
    if (!id.startsWith("./")) return this.#requireUnbundled(id);
    const loaded = this.#modules.get(id);
    if (loaded !== undefined) return loaded.exports;
    const file = path.join(this.#build.dir, id);
    const run = this.#compile(file).runInThisContext() as (...values: unknown[]) => void;
    const module = { exports: {} };
    this.#modules.set(id, module);
    try {
      run(module.exports, this.require, module, file, this.#build.dir, this.#import, this.require);
    } catch (error) {
      this.#modules.delete(id);
      throw error;
    }
    return module.exports;
  };

  /** Saves what is due without waiting. */
  save(): void {
    while (this.#saveNext());
  }

  /** A connector's thread imports the bundled connectors like a user's plugin, by the URL of their entry file. */
  readonly #import = async (specifier: string): Promise<unknown> => {
    const program = this.#programAt(specifier);
    return program === null ? import(specifier) : this.require(`./${program}.cjs`);
  };

  /** The name of the program whose entry file has this URL; null for any other. */
  #programAt(url: string | URL): string | null {
    if (!String(url).startsWith("file:")) return null;
    const { dir, name, ext } = path.parse(fileURLToPath(url));
    return dir === this.#build.dir && ext === ".js" && this.#chunks.has(`${name}.cjs`) ? name : null;
  }

  /** A `Worker` that does without its entry file if that is missing, or belongs to another release. */
  #workerClass(): typeof threads.Worker {
    const argumentsOf = (entry: string | URL, options?: WorkerOptions): [string | URL, WorkerOptions | undefined] => {
      const program = this.#programAt(entry);
      if (program === null || isInstalled(this.#build) === true) return [entry, options];
      const argv = [...(options?.argv ?? []), program];
      return [this.#chunks.read(THREAD_START).source.toString(), { ...options, eval: true, argv }];
    };
    return class Worker extends threads.Worker {
      constructor(entry: string | URL, options?: WorkerOptions) {
        super(...argumentsOf(entry, options));
      }
    };
  }

  /** Native modules are not in the chunk file. Two copies of SQLite in one process would break each other's locks. */
  #requireUnbundled(id: string): unknown {
    const version = this.#chunks.dependencies.get(id);
    if (version !== undefined && isInstalled(this.#build) === false && this.#installedVersionOf(id) !== version) {
      const reason = describeReplacement(this.#build);
      throw new Error(`cannot load ${id} ${version}, because ${reason}; install Vitrine again, and restart it`);
    }
    return this.#requireExternal(id);
  }

  #installedVersionOf(id: string): string | null {
    try {
      const manifest = fs.readFileSync(this.#requireExternal.resolve(`${id}/package.json`), "utf8");
      return (JSON.parse(manifest) as { version: string }).version;
    } catch {
      return null;
    }
  }

  #compile(filename: string): Script {
    const name = path.basename(filename);
    const { source, checksum: sourceChecksum } = this.#chunks.read(name);
    const cachedData = this.#readCode(name, sourceChecksum);
    const script = new vm.Script(`${WRAPPER}${source.toString()}\n})`, { filename, ...(cachedData && { cachedData }) });
    this.#hasMissed ||= script.cachedDataRejected !== false;
    this.#recent.push({ name, script, sourceChecksum });
    this.#saveTimer.refresh();
    return script;
  }

  /** The tag depends on V8's flags, which can change while a process runs. */
  #cacheFile(name: string): string {
    return `${this.#cacheDir}${path.sep}${name}.${cachedDataVersionTag()}`;
  }

  /** V8 compares only the length of the source, and damaged code crashes it, so one checksum covers both. */
  #readCode(name: string, sourceChecksum: number): Buffer | null {
    try {
      if (this.#cacheDir === null || !fs.existsSync(this.#cacheFile(name))) return null;
      const bytes = fs.readFileSync(this.#cacheFile(name));
      const code = bytes.subarray(0, -CHECKSUM_BYTES);
      if (bytes.readUInt32LE(code.length) !== crc32(code, sourceChecksum)) return null;
      return isCompressed(code) ? zstdDecompressSync(code, { chunkSize: 4 * code.length }) : code;
    } catch {
      return null;
    }
  }

  /** One chunk per turn of the event loop, because requests are being served. */
  #saveGradually(): void {
    if (this.#saveNext()) setTimeout(() => this.#saveGradually()).unref();
  }

  /** Returns false once there is nothing more to save. */
  #saveNext(): boolean {
    const chunk = this.#recent.pop();
    if (chunk !== undefined && this.#hasMissed && this.#writeCode(chunk)) return true;
    this.#recent = [];
    this.#hasMissed = false;
    return false;
  }

  /** If processes interfere or the disk fills up, the checksum makes the next start replace the file. */
  #writeCode({ name, script, sourceChecksum }: CompiledChunk): boolean {
    // The cache may be inside an installation that was removed, and must not bring its directory back.
    if (this.#cacheDir === null || !fs.existsSync(this.#build.dir)) return false;
    try {
      fs.mkdirSync(this.#cacheDir, { recursive: true });
      const compiled = script.createCachedData();
      const code = compiled.length < COMPRESSED_FROM_BYTES ? compiled : zstdCompressSync(compiled);
      const checksum = Buffer.alloc(CHECKSUM_BYTES);
      checksum.writeUInt32LE(crc32(code, sourceChecksum));
      fs.writeFileSync(this.#cacheFile(name), Buffer.concat([code, checksum]), { mode: 0o600 });
      return true;
    } catch {
      // The installation may be read-only. Vitrine also runs without a cache.
      return false;
    }
  }
}
