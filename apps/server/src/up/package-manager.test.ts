import { expect, test } from "vitest";
import { ancestorsIn, managersAbove } from "./package-manager.ts";

const above = (list: string, hasManager = true) =>
  managersAbove({ pid: 11, parentPid: 10, hasManager: () => hasManager }, ancestorsIn(list));

test("a package manager and its script shells are watched, but not the user's shell", () => {
  expect(above("10 9 sh -c vitrine\n9 8 npm exec vitrine\n8 1 -bash")).toEqual([10, 9]);
  expect(above("10 9 node /usr/lib/node_modules/npm/bin/npm-cli.js start\n9 1 /bin/zsh")).toEqual([10]);
  const nested = "10 9 sh -c node start.ts\n9 8 /cache/node_modules/pnpm/pnpm start\n8 7 sh -c pnpm start";
  expect(above(`${nested}\n7 6 npm exec pnpm@12 start\n6 1 bash -c npx -y pnpm@12 start`)).toEqual([10, 9, 8, 7]);
  const windows = `10 9 C:\\Windows\\system32\\cmd.exe /d /s /c vitrine
9 8 "C:\\Program Files\\nodejs\\node.exe" "C:\\Program Files\\nodejs\\node_modules\\npm\\bin\\npx-cli.js" vitrine
8 1 "C:\\Windows\\System32\\cmd.exe"`;
  expect(above(windows)).toEqual([10, 9]);
  expect(above("10 9 node /repo/.yarn/releases/yarn-4.1.0.cjs start\n9 1 bash")).toEqual([10]);
});

test("nothing is watched if a shell or another program started the process", () => {
  expect(above("10 1 bash -c npx vitrine")).toEqual([]);
  expect(above("10 9 node /repo/node_modules/vitest/vitest.mjs\n9 1 npm test")).toEqual([]);
  expect(above("10 9 bash ./services.sh\n9 8 sh -c ./services.sh\n8 1 npm run services")).toEqual([]);
  expect(above("11 1 npm start")).toEqual([]);
});

test("a package manager that was already killed is detected from its children's environment", () => {
  const orphan = "10 1 /lib/systemd/systemd --user\n1 0 /sbin/init";
  expect([above(orphan), above(orphan, false)]).toEqual(["gone", []]);
});
