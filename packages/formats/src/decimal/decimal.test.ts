/** The model of a decimal is its value as an integer at the scale 40. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decimalBytes, twosComplement, unscaledOf } from "./bytes.ts";
import { compareDecimals, formatDecimal, parseDecimal, rescaled, truncateToScale } from "./decimal.ts";

const SCALE = 40;
const anyUnscaled = fc.oneof(
  fc.bigInt(-300n, 300n),
  fc
    .tuple(fc.constantFrom(-1n, 1n), fc.bigInt(0n, 80n), fc.bigInt(-1n, 1n))
    .map(([sign, bits, near]) => sign * 2n ** bits + near),
);
const anyDecimal = fc.record({ unscaled: anyUnscaled, scale: fc.integer({ min: -5, max: 12 }) });
const valueOf = ({ unscaled, scale }: { unscaled: bigint; scale: number }) => unscaled * 10n ** BigInt(SCALE - scale);

test("text keeps the digits and the scale, and rescaling loses digits only where it says so", async () => {
  await fc.assert(
    fc.property(anyDecimal, fc.integer({ min: 0, max: 12 }), (decimal, to) => {
      const text = formatDecimal(decimal);
      expect(parseDecimal(text)).toEqual({ ...decimal });
      const unit = valueOf({ unscaled: 1n, scale: to });
      const exact = valueOf(decimal) % unit === 0n ? valueOf(decimal) / unit : null;
      expect([truncateToScale(decimal, to), rescaled(decimal, to)]).toEqual([valueOf(decimal) / unit, exact]);
      const bytes = decimalBytes(text, to);
      expect(bytes && unscaledOf(bytes)).toBe(exact);
    }),
  );
});

test("decimals that round to the same double are compared by their digits", async () => {
  await fc.assert(
    fc.property(
      anyDecimal,
      fc.bigInt(-2n, 2n),
      fc.constantFrom("", "e400", "e-400"),
      (decimal, difference, exponent) => {
        const other = { unscaled: valueOf(decimal) + difference, scale: SCALE };
        const [left, right] = [{ unscaled: valueOf(decimal) * 10n, scale: SCALE + 1 }, other].map(formatDecimal);
        expect(compareDecimals(right + exponent, left + exponent)).toBe(Math.sign(Number(difference)));
      },
    ),
  );
});

test("bytes are the shortest two's complement of at least the given size", async () => {
  await fc.assert(
    fc.property(anyUnscaled, fc.integer({ min: 1, max: 6 }), (unscaled, sizeBytes) => {
      let length = sizeBytes;
      while (BigInt.asIntN(8 * length, unscaled) !== unscaled) length++;
      const expected = Array.from({ length }, (_, at) => Number((unscaled >> BigInt(8 * (length - 1 - at))) & 0xffn));
      expect([...twosComplement(unscaled, sizeBytes)]).toEqual(expected);
      expect(unscaledOf(Uint8Array.of(9, ...expected).subarray(1))).toBe(unscaled);
    }),
  );
});
