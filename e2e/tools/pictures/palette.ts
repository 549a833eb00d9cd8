/** Reduces screenshots to a palette, because the manual's images are part of the installed package. */
import { crc32, deflateSync } from "node:zlib";
import gifenc from "gifenc";
import { PNG } from "pngjs";

export interface Pixels {
  readonly width: number;
  readonly height: number;
  /** 0xRRGGBB, row by row. */
  readonly colours: Uint32Array;
}

export function decodePng(png: Buffer): Pixels {
  const { width, height, data } = PNG.sync.read(png);
  const colours = new Uint32Array(width * height);
  for (let pixel = 0; pixel < colours.length; pixel++) colours[pixel] = data.readUInt32BE(pixel * 4) >>> 8;
  return { width, height, colours };
}

/** The most common colours. They include the console's flat surfaces, some of which a quantizer would merge. */
export function paletteOf(images: readonly Pixels[], size: number) {
  const counts = new Map<number, number>();
  for (const { colours } of images) for (const colour of colours) counts.set(colour, (counts.get(colour) ?? 0) + 1);
  const palette = [...counts]
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, size)
    .map(([colour]) => channelsOf(colour));
  const indexes = new Map<number, number>();
  const indexOf = (colour: number): number => {
    if (!indexes.has(colour)) indexes.set(colour, gifenc.nearestColorIndex(palette, channelsOf(colour)));
    return indexes.get(colour)!;
  };
  return { palette, indexOf };
}

function channelsOf(colour: number): number[] {
  return [colour >> 16, (colour >> 8) & 0xff, colour & 0xff];
}

const PNG_SIGNATURE_BYTES = 8;
const BIT_DEPTH = 8;
const INDEXED_COLOUR = 3;
/** More colours would only refine the edges of letters, and take the installed package past its size limit. */
const PALETTE_SIZE = 80;

/** Encodes a PNG again with a palette, which pngjs cannot write. */
export function toIndexedPng(png: Buffer): Buffer {
  const image = decodePng(png);
  const { width, height, colours } = image;
  const { palette, indexOf } = paletteOf([image], PALETTE_SIZE);
  // Each row starts with its filter type, which stays 0 for none.
  const rows = Buffer.alloc((width + 1) * height);
  for (const [pixel, colour] of colours.entries()) rows[pixel + Math.floor(pixel / width) + 1] = indexOf(colour);
  return Buffer.concat([
    png.subarray(0, PNG_SIGNATURE_BYTES),
    chunk("IHDR", Buffer.concat([uint32(width), uint32(height), Buffer.of(BIT_DEPTH, INDEXED_COLOUR, 0, 0, 0)])),
    chunk("PLTE", Buffer.from(palette.flat())),
    chunk("IDAT", deflateSync(rows, { level: 9 })),
    chunk("IEND", Buffer.alloc(0)),
  ]);
}

function chunk(type: string, data: Buffer): Buffer {
  const body = Buffer.concat([Buffer.from(type), data]);
  return Buffer.concat([uint32(data.length), body, uint32(crc32(body))]);
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
