import { pbkdf2Sync } from "node:crypto";
import { expect, test } from "vitest";
import { generatePassword, saltPassword, scramKeys, verifyPassword } from "./passwords.ts";

test("the keys of RFC 7677's example are derived", () => {
  const salt = Buffer.from("W22ZaJ0SNY7soEsUEjb6gQ==", "base64");
  const { storedKey, serverKey } = scramKeys(1, pbkdf2Sync("pencil", salt, 4_096, 32, "sha256"));
  expect(Buffer.from(storedKey).toString("base64")).toBe("WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=");
  expect(Buffer.from(serverKey).toString("base64")).toBe("wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=");
  expect(scramKeys(2, new Uint8Array(64)).storedKey).toHaveLength(64);
});

test("a password is verified against the credential of either mechanism", async () => {
  const salted = await Promise.all([saltPassword("first", 1, undefined, 2), saltPassword("second", 2, undefined, 3)]);
  const stored = salted.map((one) => ({ ...one, ...scramKeys(one.mechanism, one.saltedPassword) }));
  const results = ["first", "second", "third"].map((password) => verifyPassword(password, stored));
  expect(await Promise.all([...results, verifyPassword("first", [])])).toEqual([true, true, false, false]);
  await expect(saltPassword("first", 3)).rejects.toThrow(TypeError);
});

test("a generated password has 24 letters and digits", () => {
  for (let round = 0; round < 50; round++) expect(generatePassword()).toMatch(/^[A-Za-z0-9]{24}$/);
});
