/** Records a page as an animated GIF, at its real speed. */
import type { Page } from "@playwright/test";
import gifenc from "gifenc";
import { PNG } from "pngjs";

interface Frame {
  readonly png: Buffer;
  readonly atMs: number;
}

const FRAME_MS = 70;
/** The last index of the palette means that a pixel is the same as in the previous frame. */
const UNCHANGED = 255;
const KEEP_PREVIOUS_FRAME = 1;
/** The palette is chosen from one in this many frames. */
const PALETTE_STEP = 12;

export async function recordGif(page: Page, act: () => Promise<void>): Promise<Uint8Array> {
  const devtools = await page.context().newCDPSession(page);
  const frames: Frame[] = [];
  devtools.on("Page.screencastFrame", ({ data, metadata, sessionId }) => {
    const atMs = (metadata.timestamp ?? 0) * 1_000;
    if (atMs - (frames.at(-1)?.atMs ?? -Infinity) >= FRAME_MS) frames.push({ png: Buffer.from(data, "base64"), atMs });
    // The last frames can arrive after the session has ended.
    devtools.send("Page.screencastFrameAck", { sessionId }).catch(() => undefined);
  });
  await devtools.send("Page.startScreencast", { format: "png" });
  await act();
  await devtools.detach();
  return encode(frames);
}

function encode(frames: readonly Frame[]): Uint8Array {
  const palette = mostCommonColours(frames.filter((_, at) => at % PALETTE_STEP === 0));
  const indexes = new Map<number, number>();
  const indexOf = (colour: number) => {
    if (!indexes.has(colour)) indexes.set(colour, gifenc.nearestColorIndex(palette, channelsOf(colour)));
    return indexes.get(colour)!;
  };
  const gif = gifenc.GIFEncoder();
  let previous: Uint32Array | null = null;
  for (const [at, frame] of frames.entries()) {
    const { width, height, colours } = decode(frame);
    const changes = new Uint8Array(colours.length);
    for (let pixel = 0; pixel < colours.length; pixel++)
      changes[pixel] = colours[pixel] === previous?.[pixel] ? UNCHANGED : indexOf(colours[pixel]!);
    gif.writeFrame(changes, width, height, {
      ...(at === 0 && { palette: [...palette, [0, 0, 0]] }),
      delay: (frames[at + 1]?.atMs ?? frame.atMs + FRAME_MS) - frame.atMs,
      transparent: at > 0,
      transparentIndex: UNCHANGED,
      dispose: KEEP_PREVIOUS_FRAME,
    });
    previous = colours;
  }
  gif.finish();
  return gif.bytes();
}

/**
 * A quantizer would merge the console's nearly white surfaces. Its flat colours are the most common, so they stay
 * exact.
 */
function mostCommonColours(frames: readonly Frame[]): number[][] {
  const counts = new Map<number, number>();
  for (const frame of frames)
    for (const colour of decode(frame).colours) counts.set(colour, (counts.get(colour) ?? 0) + 1);
  return [...counts]
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, UNCHANGED)
    .map(([colour]) => channelsOf(colour));
}

function decode({ png }: Frame): { width: number; height: number; colours: Uint32Array } {
  const { width, height, data } = PNG.sync.read(png);
  const colours = new Uint32Array(width * height);
  for (let pixel = 0; pixel < colours.length; pixel++) colours[pixel] = data.readUInt32BE(pixel * 4) >>> 8;
  return { width, height, colours };
}

function channelsOf(colour: number): number[] {
  return [colour >> 16, (colour >> 8) & 0xff, colour & 0xff];
}
