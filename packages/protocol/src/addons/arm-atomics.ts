/** Detects ARMv8.0 processors, such as the Raspberry Pi 4's, which lack the atomic instructions of ARMv8.1. */
import { readFileSync } from "node:fs";

const AT_HWCAP = 16n;
const HWCAP_ATOMICS = 1n << 8n;
const ENTRY_BYTES = 16;

export function mayLackArmAtomics(): boolean {
  if (process.arch !== "arm64" || process.platform === "darwin") return false;
  try {
    // Unlike /proc/cpuinfo, this describes the emulated processor under qemu-user.
    return !listsAtomics(readFileSync("/proc/self/auxv"));
  } catch {
    return true;
  }
}

/** Reads Linux's auxiliary vector on arm64: pairs of a 64-bit type and a 64-bit value. */
export function listsAtomics(vector: Buffer): boolean {
  for (let at = 0; at + ENTRY_BYTES <= vector.length; at += ENTRY_BYTES)
    if (vector.readBigUInt64LE(at) === AT_HWCAP) return (vector.readBigUInt64LE(at + 8) & HWCAP_ATOMICS) !== 0n;
  return false;
}
