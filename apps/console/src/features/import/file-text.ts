/** Decodes a file chunk by chunk (IM1). */
import { formatBytes } from "../../format/numbers.ts";

export const FILE_BYTES_MAX = 256_000_000;
/** The default limit of the HTTP API for one line of a stream. */
export const RECORD_BYTES_MAX = 1_048_576;
const CHUNK_BYTES = 262_144;

export interface TextChunk {
  readonly text: string;
  /** Bytes of the file that have been read, including this chunk. */
  readonly readBytes: number;
}

/** By the file's first bytes in hex. The first match wins. */
const SIGNATURES: readonly ({ start: RegExp } & ({ encoding: string } | { error: string }))[] = [
  { start: /^(fffe0000|0000feff)/, error: "UTF-32 is not supported. Save the file as UTF-8." },
  { start: /^efbbbf/, encoding: "utf-8" },
  { start: /^(fffe|(?!00)..00(?!00)..00)/, encoding: "utf-16le" },
  { start: /^(feff|00(?!00)..00(?!00)..)/, encoding: "utf-16be" },
  { start: /^1f8b/, error: "The file is compressed with gzip. Decompress it first." },
  {
    start: /^(504b0304|d0cf11e0)/,
    error: "The file is a spreadsheet or a ZIP archive. Save it as CSV, or extract it.",
  },
];

/** `encoding` applies to a file without a byte order mark. Throws an error for the user if the file is not text. */
export async function* readText(file: Blob, encoding: string): AsyncGenerator<TextChunk> {
  if (file.size > FILE_BYTES_MAX)
    throw new Error(
      `The file has ${formatBytes(file.size)}; the limit is ${formatBytes(FILE_BYTES_MAX)}. ` +
        "Split it, or use vitrine produce.",
    );
  const head = Array.from(await readBytes(file, 0, 4), (byte) => byte.toString(16).padStart(2, "0")).join("");
  const signature = SIGNATURES.find(({ start }) => start.test(head));
  if (signature !== undefined && "error" in signature) throw new Error(signature.error);
  const decoder = new TextDecoder(signature?.encoding ?? encoding, { fatal: true });
  for (let from = 0; from < file.size; from += CHUNK_BYTES) {
    const to = Math.min(file.size, from + CHUNK_BYTES);
    const text = decode(decoder, await readBytes(file, from, to), to < file.size);
    if (text.includes("\0")) throw new Error("The file contains NUL characters, so it is not a text file.");
    yield { text, readBytes: to };
  }
}

async function readBytes(file: Blob, from: number, to: number): Promise<Uint8Array> {
  try {
    return new Uint8Array(await file.slice(from, to).arrayBuffer());
  } catch (cause) {
    throw new Error("The file was changed or moved after it was selected. Select it again.", { cause });
  }
}

function decode(decoder: TextDecoder, bytes: Uint8Array, stream: boolean): string {
  try {
    return decoder.decode(bytes, { stream });
  } catch (cause) {
    const name = decoder.encoding.toUpperCase();
    throw new Error(`The file is not valid ${name}. Select its encoding, or save it as UTF-8.`, { cause });
  }
}
