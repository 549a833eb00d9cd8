/** The package has no types. This is the part that we use. */
declare module "gifenc" {
  type Palette = readonly (readonly number[])[];
  interface FrameOptions {
    palette?: Palette;
    delay: number;
    transparent: boolean;
    transparentIndex: number;
    dispose: number;
  }
  const gifenc: {
    GIFEncoder(): {
      writeFrame(indexes: Uint8Array, width: number, height: number, options: FrameOptions): void;
      finish(): void;
      bytes(): Uint8Array;
    };
    nearestColorIndex(palette: Palette, colour: readonly number[]): number;
  };
  export default gifenc;
}
