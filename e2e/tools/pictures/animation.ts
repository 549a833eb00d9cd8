/** Records a page as an animated GIF, at its real speed. */
import type { Page } from "@playwright/test";
import gifenc from "gifenc";
import { decodePng, paletteOf } from "./palette.ts";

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
  const samples = frames.filter((_, at) => at % PALETTE_STEP === 0).map(({ png }) => decodePng(png));
  const { palette, indexOf } = paletteOf(samples, UNCHANGED);
  const gif = gifenc.GIFEncoder();
  let previous: Uint32Array | null = null;
  for (const [at, frame] of frames.entries()) {
    const { width, height, colours } = decodePng(frame.png);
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
