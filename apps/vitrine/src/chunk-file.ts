/**
 * The file with all chunks of the built programs: one line of JSON with an index, and then their text. A process
 * that has it open can read each chunk, whatever happens to the installation.
 */
import { chunkFileOf, type RunningBuild } from "../../server/src/running-build.ts";

const fs = process.getBuiltinModule("node:fs");
const { crc32, zstdCompressSync, zstdDecompressSync } = process.getBuiltinModule("node:zlib");

/** More than the index needs today, so that one read suffices. */
const INDEX_READ_BYTES = 64 * 1024;

interface Index {
  /** The versions of the native modules that the chunks were built for, by name. */
  readonly dependencies: readonly (readonly [name: string, version: string])[];
  /** A position counts from the end of the index. */
  readonly chunks: readonly (readonly [name: string, place: Place])[];
}

type Place = readonly [position: number, length: number, checksum: number];

/** No JavaScript starts with these bytes. */
const ZSTD_MAGIC = 0xfd2fb528;

export interface Chunk {
  readonly source: Buffer;
  readonly checksum: number;
}

export const isCompressed = (bytes: Buffer) => bytes.length >= 4 && bytes.readUInt32LE() === ZSTD_MAGIC;

const sourceOf = (stored: Buffer) => (isCompressed(stored) ? zstdDecompressSync(stored) : stored);

/** The chunks in `rare` are compressed, which saves disk space, but takes a few milliseconds at each load. */
export function formatChunkFile(
  sources: ReadonlyMap<string, string>,
  dependencies: Index["dependencies"],
  rare: ReadonlySet<string> = new Set(),
): Buffer {
  const stored = Array.from(sources, ([name, text]) => (rare.has(name) ? zstdCompressSync(text) : Buffer.from(text)));
  let position = 0;
  const chunks = Array.from(sources.keys(), (name, at) => {
    const { length } = stored[at]!;
    return [name, [(position += length) - length, length, crc32(stored[at]!)]] as const;
  });
  return Buffer.concat([Buffer.from(`${JSON.stringify({ dependencies, chunks } satisfies Index)}\n`), ...stored]);
}

export class ChunkFile {
  readonly dependencies: ReadonlyMap<string, string>;
  readonly #path: string;
  readonly #descriptor: number;
  readonly #places: ReadonlyMap<string, Place>;
  readonly #indexBytes: number;

  constructor({ dir, id, descriptor }: Omit<RunningBuild, "cacheRoot">) {
    this.#path = chunkFileOf(dir, id);
    this.#descriptor = descriptor;
    let start = this.#read(0, INDEX_READ_BYTES);
    if (!start.includes("\n")) start = this.#read(0, fs.fstatSync(descriptor).size);
    this.#indexBytes = start.indexOf("\n") + 1;
    if (this.#indexBytes === 0) throw this.#damaged("its index");
    const index = JSON.parse(start.toString("utf8", 0, this.#indexBytes)) as Index;
    this.dependencies = new Map(index.dependencies);
    this.#places = new Map(index.chunks);
  }

  has(name: string): boolean {
    return this.#places.has(name);
  }

  read(name: string): Chunk {
    const place = this.#places.get(name);
    if (place === undefined) throw this.#damaged(name);
    const [position, length, checksum] = place;
    const stored = this.#read(this.#indexBytes + position, length);
    if (crc32(stored) !== checksum) throw this.#damaged(name);
    return { source: sourceOf(stored), checksum };
  }

  #read(position: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    return bytes.subarray(0, fs.readSync(this.#descriptor, bytes, 0, length, position));
  }

  #damaged(part: string): Error {
    return new Error(`${this.#path} is damaged, and lacks ${part}; reinstall Vitrine, and restart it`);
  }
}

/** The text of each chunk of the build in `dir`, by name. For tools and tests. */
export function readChunks(dir: string): Map<string, string> {
  const [file] = fs.globSync(chunkFileOf("", "*"), { cwd: dir });
  const bytes = fs.readFileSync(`${dir}/${file}`);
  const text = bytes.subarray(bytes.indexOf("\n") + 1);
  const { chunks } = JSON.parse(bytes.toString("utf8", 0, bytes.length - text.length)) as Index;
  return new Map(chunks.map(([name, [at, length]]) => [name, sourceOf(text.subarray(at, at + length)).toString()]));
}
