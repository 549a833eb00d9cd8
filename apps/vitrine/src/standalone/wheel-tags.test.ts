import { expect, test } from "vitest";
import manifest from "../../../../package.json" with { type: "json" };
import { platformTag, pythonVersion } from "./wheel-tags.ts";

test("versions get Python's spelling", () => {
  const versions = ["1.2.3", "0.4.0-dev", "1.0.0-rc.2", "1.0.0-beta.10"];
  expect(versions.map(pythonVersion)).toEqual(["1.2.3", "0.4.0.dev0", "1.0.0rc2", "1.0.0b10"]);
  expect(() => pythonVersion("1.0.0-nightly")).toThrow("1.0.0-nightly is not valid for a wheel");
  expect(() => pythonVersion(manifest.version)).not.toThrow();
});

test("the binary that needs the newest glibc decides the tag", () => {
  const binaries = ["\0GLIBC_2.9\0GLIBC_2.28\0", "\0GLIBC_2.2.5\0GLIBC_2.34\0"].map((text) => Buffer.from(text));
  expect(platformTag("linux", "x64", binaries)).toBe("manylinux_2_34_x86_64");
  expect(platformTag("linux", "arm64", binaries.slice(0, 1))).toBe("manylinux_2_28_aarch64");
  expect(() => platformTag("linux", "x64", [Buffer.from("musl")])).toThrow("do not use glibc");
});
