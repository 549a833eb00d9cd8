import { expect, test } from "vitest";
import { checkFileSystem, fileSystemOf, fileSystemError, parseMountInfo, parseMountOutput } from "./file-system.ts";

test("the innermost and latest mount decides", () => {
  const mounts = parseMountInfo(
    [
      "20 1 0:50 / / rw,relatime master:1 - overlay overlay rw,lowerdir=/a",
      "21 20 0:51 /kafka /var/lib/kafka/data rw,nosuid - fakeowner /run/host_mark/Users rw,fakeowner",
      "22 20 0:52 / /mnt/team\\040share rw shared:7 master:2 - autofs systemd-1 rw",
      "23 22 0:53 / /mnt/team\\040share rw - nfs4 files:/export rw,vers=4.2",
      "24 23 8:1 / /mnt/team\\040share/local rw - ext4 /dev/sda1 rw",
    ].join("\n"),
  );
  const paths = ["/var/lib/kafka/data", "/var/lib/kafka/data2", "/mnt/team share/data", "/mnt/team share/local/data"];
  expect(paths.map((path) => fileSystemOf(mounts, path))).toEqual(["fakeowner", "overlay", "nfs4", "ext4"]);
});

test("macOS lists its mounts in another format", () => {
  const mounts = parseMountOutput(
    "/dev/disk3s1s1 on / (apfs, local)\n//ann@nas/data on /Volumes/My Data (2) (smbfs, nodev, mounted by ann)\n",
  );
  expect(["/Users/ann", "/Volumes/My Data (2)/x"].map((path) => fileSystemOf(mounts, path))).toEqual(["apfs", "smbfs"]);
});

test.each(["nfs", "nfs4", "cifs", "smb3", "fuse.sshfs", "9p", "virtiofs", "fuse.grpcfuse", "fakeowner", "fuse.osxfs"])(
  "the warning names %s and the fix",
  (type) => {
    expect(fileSystemError("/data", type)).toMatch(
      new RegExp(`^/data .*\\(${type.split(".").at(-1)}\\).*named volume`),
    );
  },
);

test("local and unknown file systems cause no warning", () => {
  for (const type of ["ext4", "xfs", "btrfs", "zfs", "apfs", "tmpfs", "overlay", "fuse.fuse-overlayfs", ""])
    expect(fileSystemError("/data", type)).toBeNull();
  expect(checkFileSystem("/no/such/directory")).toBeNull();
});
