/** Writes the manual's images, which are part of the installed package and count towards its size limit. */
import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Transformer } from "@napi-rs/image";
import { ROOT } from "../run-command.ts";
import { decodePng, paletteOf } from "./palette.ts";

export const IMAGES = join(ROOT, "apps/docs/images");
/** Only the README shows it, so the package leaves it out. */
export const ANIMATION = "lost-write.gif";
/** The images' share of the limit in `package.test.ts`. */
const BUDGET_BYTES = 400_000;
/** More colours would only refine the edges of letters. */
const PALETTE_SIZE = 80;
const OPAQUE = 0xff;

/** Saves a screenshot as `NAME.webp`. If that exceeds the budget, it throws, and leaves the file for inspection. */
export function saveImage(name: string, png: Buffer): void {
  const file = join(IMAGES, `${name}.webp`);
  const webp = compress(png);
  writeFileSync(file, webp);
  console.log(`${file} (${webp.length} bytes)`);
  checkBudget();
}

export function checkBudget(): void {
  const images = readdirSync(IMAGES)
    .filter((name) => name !== ANIMATION)
    .map((name) => ({ name, bytes: statSync(join(IMAGES, name)).size }))
    .toSorted((a, b) => b.bytes - a.bytes);
  const total = images.reduce((sum, { bytes }) => sum + bytes, 0);
  if (total <= BUDGET_BYTES) return;
  const largest = images.slice(0, 3).map(({ name, bytes }) => `${name} (${bytes})`);
  throw new Error(
    `the manual's images have ${total} bytes, more than their budget of ${BUDGET_BYTES}; ` +
      `crop or remove some. The largest are ${largest.join(", ")}`,
  );
}

/** The lossless format keeps text sharp, and is about a third smaller than a PNG with the same palette. */
function compress(png: Buffer): Buffer {
  const image = decodePng(png);
  const { palette, indexOf } = paletteOf([image], PALETTE_SIZE);
  const rgba = new Uint8Array(image.colours.length * 4).fill(OPAQUE);
  for (const [pixel, colour] of image.colours.entries()) rgba.set(palette[indexOf(colour)]!, pixel * 4);
  return Transformer.fromRgbaPixels(rgba, image.width, image.height).webpLosslessSync();
}
