/** Reduces screenshots to a palette, which a GIF requires, and which makes other formats much smaller. */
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
