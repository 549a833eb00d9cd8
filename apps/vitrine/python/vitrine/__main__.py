"""The `vitrine` command. It replaces the Python process, so signals and the exit code need no forwarding."""

import os
import sys

from ._process import COMMAND, node_environment


def main() -> None:
    try:
        os.execve(COMMAND[0], [*COMMAND, *sys.argv[1:]], node_environment())
    except OSError as error:
        sys.exit(f"vitrine: cannot run {COMMAND[0]}: {error.strerror}; reinstall the wheel for this platform")


if __name__ == "__main__":
    main()
