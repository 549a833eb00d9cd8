/**
 * Columns of numbers in one immutable block, with random access. A column stores each value as its distance from the
 * lowest one, in as few bytes as the largest distance needs. Blocks are written to data files, so the layout is part of
 * the storage format: one little-endian header per column, and then the values.
 */
const HEADER = { start: 0, length: 4, lowest: 8, width: 16 } as const;
const HEADER_BYTES = 17;
const DISTANCE_BYTES_MAX = 6;
/** The width of a column that holds plain doubles, because distances would not be exact. */
const DOUBLE_BYTES = 8;

/** The block is in shared memory, so that all threads use one copy. */
export function packColumns(columns: readonly (readonly number[])[]): Uint8Array {
  const encodings = columns.map(encodingOf);
  let at = columns.length * HEADER_BYTES;
  const sizeBytes = encodings.reduce((sum, { width }, column) => sum + width * columns[column]!.length, at);
  const bytes = new Uint8Array(new SharedArrayBuffer(sizeBytes));
  const view = new DataView(bytes.buffer);
  for (const [column, values] of columns.entries()) {
    const { lowest, width } = encodings[column]!;
    const header = column * HEADER_BYTES;
    view.setUint32(header + HEADER.start, at, true);
    view.setUint32(header + HEADER.length, values.length, true);
    view.setFloat64(header + HEADER.lowest, lowest, true);
    view.setUint8(header + HEADER.width, width);
    for (const value of values) {
      if (width === DOUBLE_BYTES) view.setFloat64(at, value, true);
      else for (let i = 0, rest = value - lowest; i < width; i++, rest = Math.floor(rest / 256)) bytes[at + i] = rest;
      at += width;
    }
  }
  return bytes;
}

function encodingOf(values: readonly number[]): { lowest: number; width: number } {
  let lowest = values[0] ?? 0;
  let highest = lowest;
  for (const value of values) {
    if (!Number.isSafeInteger(value)) return { lowest: 0, width: DOUBLE_BYTES };
    if (value < lowest) lowest = value;
    if (value > highest) highest = value;
  }
  let width = 0;
  while (highest - lowest >= 256 ** width) width++;
  return { lowest, width: width > DISTANCE_BYTES_MAX ? DOUBLE_BYTES : width };
}

export class PackedColumns {
  readonly #view: DataView;

  constructor(bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  length(column: number): number {
    return this.#view.getUint32(column * HEADER_BYTES + HEADER.length, true);
  }

  get(column: number, row: number): number {
    const view = this.#view;
    const header = column * HEADER_BYTES;
    const width = view.getUint8(header + HEADER.width);
    const at = view.getUint32(header + HEADER.start, true) + row * width;
    if (width === DOUBLE_BYTES) return view.getFloat64(at, true);
    let distance = 0;
    for (let i = width - 1; i >= 0; i--) distance = distance * 256 + view.getUint8(at + i);
    return view.getFloat64(header + HEADER.lowest, true) + distance;
  }
}

/**
 * Groups the neighbouring blocks that are worth merging. Only a block that is at most twice as large as its successor
 * is merged with it, so a row is rewritten a logarithmic number of times, and a list has few blocks that are not full.
 */
export function groupsToMerge<Block>(
  blocks: readonly Block[],
  rowsOf: (block: Block) => number,
  rowsMax: number,
): Block[][] {
  const groups: { blocks: Block[]; rows: number }[] = [];
  for (const block of blocks) {
    let group = { blocks: [block], rows: rowsOf(block) };
    for (let last = groups.at(-1); last; last = groups.at(-1)) {
      if (last.rows > 2 * group.rows || last.rows + group.rows > rowsMax) break;
      groups.pop();
      group = { blocks: [...last.blocks, ...group.blocks], rows: last.rows + group.rows };
    }
    groups.push(group);
  }
  return groups.map((group) => group.blocks);
}
