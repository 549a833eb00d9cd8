/** Appends to a file by name, and starts a new file when the current one is rotated. */
import { type FileHandle, open, stat } from "node:fs/promises";

const LF = 0x0a;

export class AppendedFile {
  readonly #path: string;
  #handle: FileHandle | null = null;
  #inode = 0n;
  /** Size and ctime after the last append. If they differ, another program has written to the file. */
  #version = "";
  /** Started by each append, so that the disk works while the next records are converted. */
  #syncing: Promise<void> = Promise.resolve();
  /** Whether the open file may have bytes that no sync covers. */
  #isDirty = false;

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Opens the file that is now at the path, and terminates an incomplete last line. `isOther` is true if the file is
   * new or was changed by another program.
   */
  async prepare(): Promise<{ readonly isEmpty: boolean; readonly isOther: boolean }> {
    const found = await inodeOf(this.#path);
    if (this.#handle !== null && found !== this.#inode) await this.close();
    this.#handle ??= await open(this.#path, "a+");
    const { ino, size, ctimeNs } = await this.#handle.stat({ bigint: true });
    const isOther = ino !== this.#inode || `${size} ${ctimeNs}` !== this.#version;
    this.#inode = ino;
    this.#isDirty ||= isOther;
    if (size === 0n || !isOther) return { isEmpty: size === 0n, isOther };
    const { bytesRead, buffer } = await this.#handle.read(Buffer.alloc(1), 0, 1, Number(size) - 1);
    // The next record must start on a new line.
    if (bytesRead === 1 && buffer[0] !== LF) await this.#handle.appendFile("\n");
    return { isEmpty: false, isOther };
  }

  /** Reads at most `bytesMax` bytes. */
  async firstLine(bytesMax: number): Promise<string> {
    const { bytesRead, buffer } = await this.#handle!.read(Buffer.alloc(bytesMax), 0, bytesMax, 0);
    return buffer.toString("utf8", 0, bytesRead).split(/[\r\n]/, 1)[0]!;
  }

  async append(data: Uint8Array): Promise<void> {
    this.#isDirty = true;
    await this.#handle!.appendFile(data);
    const stats = await this.#handle!.stat({ bigint: true });
    this.#version = `${stats.size} ${stats.ctimeNs}`;
    if (!stats.isFile()) return;
    this.#syncing = this.sync();
    this.#syncing.catch(() => undefined);
  }

  async sync(): Promise<void> {
    const [earlier, isDirty] = [this.#syncing, this.#isDirty];
    this.#syncing = Promise.resolve();
    this.#isDirty = false;
    try {
      // Linux reports a failed write to only one sync.
      await earlier;
      if (isDirty) await this.#handle?.datasync();
    } catch (error) {
      this.#isDirty = true;
      throw error;
    }
  }

  async close(): Promise<void> {
    const handle = this.#handle;
    try {
      await this.sync();
    } finally {
      this.#handle = null;
      await handle?.close();
    }
  }
}

async function inodeOf(path: string): Promise<bigint | null> {
  try {
    return (await stat(path, { bigint: true })).ino;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}
