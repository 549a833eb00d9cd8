"""The `vitrine` command. It replaces the Python process, so signals and the exit code need no forwarding."""

import os
import sys

from ._api import VitrineError
from ._process import COMMAND, node_environment, require_libatomic


def main() -> None:
    try:
        require_libatomic()
        os.execve(COMMAND[0], [*COMMAND, *sys.argv[1:]], node_environment())
    except VitrineError as error:
        sys.exit(f"vitrine: {error}")
    except OSError as error:
        sys.exit(f"vitrine: cannot run {COMMAND[0]}: {error.strerror}; reinstall the wheel for this platform")


if __name__ == "__main__":
    main()
