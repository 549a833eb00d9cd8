/** Reduces screenshots to a palette, which a GIF requires, and which makes other formats much smaller. */
import gifenc from "gifenc";
import { PNG } from "pngjs";

const MAX_SQUARED_DISTANCE = 3 * 255 ** 2;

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

/**
 * Repeatedly adds the colour whose absence causes the largest error. That keeps the console's flat surfaces exact, some
 * of which a quantizer would merge, and also keeps rare hues such as the green of a status badge.
 */
export function paletteOf(images: readonly Pixels[], size: number) {
  const counts = new Map<number, number>();
  for (const { colours } of images) for (const colour of colours) counts.set(colour, (counts.get(colour) ?? 0) + 1);
  const candidates = Array.from(counts, ([colour, count]) => ({
    channels: channelsOf(colour),
    count,
    error: count * MAX_SQUARED_DISTANCE,
  }));
  const palette: number[][] = [];
  while (palette.length < size) {
    const { channels } = candidates.reduce((worst, next) => (next.error > worst.error ? next : worst));
    palette.push(channels);
    for (const other of candidates)
      other.error = Math.min(other.error, other.count * squaredDistance(channels, other.channels));
  }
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

function squaredDistance(a: readonly number[], b: readonly number[]): number {
  return a.reduce((sum, channel, at) => sum + (channel - b[at]!) ** 2, 0);
}
