import { expect, test } from "vitest";
import { chooseDataDir, parseMounts, unusedVolumeWarning, VOLUME } from "./mounts.ts";

const volume = (path: string, name = "app_data", mode = "rw") =>
  `9 8 254:1 /var/lib/docker/volumes/${name}/_data ${path} ${mode},relatime master:1 - ext4 /dev/vda rw`;
const mountsWith = (...lines: string[]) =>
  parseMounts(["8 7 0:5 / / rw - overlay overlay rw", volume(VOLUME, "a".repeat(64)), ...lines].join("\n"));

test.each([
  [[], VOLUME],
  [["/tmp", "/kafka-scripts", "/bitnami/kafka/config"], VOLUME],
  [["/kafka", VOLUME], VOLUME],
  [["/bitnami"], "/bitnami/kafka/data"],
  [["/bitnami/kafka/data"], "/bitnami/kafka/data"],
  [["/kafka"], "/kafka/kafka-logs"],
  [["/tmp/kraft-combined-logs"], "/tmp/kraft-combined-logs"],
])("CV2 with volumes at %j, the data goes to %s", (paths, dir) => {
  const mounts = mountsWith(...paths.map((path) => volume(path)));
  expect(chooseDataDir(mounts, () => false)).toBe(dir);
  expect(unusedVolumeWarning(mounts, dir)).toBeNull();
});

test("CV2 a read-only mount is not used", () => {
  expect(chooseDataDir(mountsWith(volume("/kafka", "scripts", "ro")), () => false)).toBe(VOLUME);
});

test("CV2 an existing cluster stays in use, with a warning", () => {
  const mounts = mountsWith(volume("/kafka"));
  expect(chooseDataDir(mounts, (dir) => dir === VOLUME)).toBe(VOLUME);
  expect(unusedVolumeWarning(mounts, VOLUME)).toContain("KAFKA_LOG_DIRS=/kafka/kafka-logs");
});
