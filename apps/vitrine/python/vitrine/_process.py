"""Runs `vitrine up --json` as a child process that cannot outlive this one."""

import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import warnings
from collections import deque
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any
from weakref import WeakSet

from ._api import VitrineError

HOME = Path(__file__).parent / "_home"
COMMAND = [str(HOME / "runtime/node"), str(HOME / "dist/vitrine.js")]
STOP_TIMEOUT_SECONDS = 10
REPORT_TIMEOUT_SECONDS = 60
RETAINED_LINES = 50
CHANNELS: WeakSet[socket.socket] = WeakSet()


def _close_channels() -> None:
    """A forked child's copy of a channel would keep the cluster alive after its parent was killed."""
    for channel in CHANNELS:
        channel.close()


os.register_at_fork(after_in_child=_close_channels)


def require_libatomic() -> None:
    """Slim images lack this library, and the loader would only name its file."""
    if sys.platform != "linux":
        return
    # The variable makes the loader list Node's libraries. Python may have its own copy, which Node does not find.
    env = {**os.environ, "LD_TRACE_LOADED_OBJECTS": "1"}
    libraries = subprocess.run([COMMAND[0], "--version"], env=env, capture_output=True).stdout
    if b"libatomic.so.1 => not found" in libraries:
        raise VitrineError("Node needs libatomic.so.1. Run 'apt-get install libatomic1' or 'dnf install libatomic'.")


def node_environment() -> dict[str, str]:
    """NODE_OPTIONS is meant for the user's own Node. `vitrine exec` restores it for its command."""
    return {
        **os.environ,
        "_VITRINE_CALLER_NODE_OPTIONS": os.environ.get("NODE_OPTIONS", ""),
        "NODE_OPTIONS": os.environ.get("VITRINE_NODE_OPTIONS", ""),
    }


class ClusterProcess:
    def __init__(self, args: Sequence[str], env: Mapping[str, str], stdin: str) -> None:
        # Node's IPC channel. The cluster stops and deletes its data when our end closes, even by SIGKILL.
        self._channel, child_end = socket.socketpair()
        CHANNELS.add(self._channel)
        self._owner_pid = os.getpid()
        self.is_kept = False
        with child_end, tempfile.TemporaryFile() as input_file:
            input_file.write(stdin.encode())
            input_file.seek(0)
            try:
                require_libatomic()
                self._child = subprocess.Popen(
                    [*COMMAND, "up", "--ephemeral", "--port=0", "--json", *args],
                    stdin=input_file,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                    env={**node_environment(), **env, "NODE_CHANNEL_FD": str(child_end.fileno())},
                    pass_fds=[child_end.fileno()],
                    # Ctrl-C must not reach the cluster: fixtures may need it to clean up.
                    start_new_session=True,
                )
            except VitrineError:
                self._channel.close()
                raise
            except OSError as error:
                self._channel.close()
                raise VitrineError(f"Vitrine did not start: {error}; reinstall the wheel for this platform") from None
        self._ready: dict[str, Any] | None = None
        self._errors: deque[str] = deque(maxlen=RETAINED_LINES)
        self._warnings: list[str] = []
        self._settled = threading.Event()
        threading.Thread(target=self._read_output, name="vitrine-output", daemon=True).start()

    def wait_until_ready(self, timeout: float) -> dict[str, Any]:
        """Returns the cluster's addresses and credentials."""
        __tracebackhide__ = True
        if not self._settled.wait(timeout):
            raise VitrineError(f"Vitrine was not ready after {timeout} s; increase start_timeout")
        if self._ready is None:
            reason = "\n".join(self._errors) or f"it exited with code {self._child.wait(STOP_TIMEOUT_SECONDS)}"
            raise VitrineError(f"Vitrine did not start: {reason}")
        for message in self._warnings:
            warnings.warn(f"Vitrine: {message}", stacklevel=3)
        if "security" in self._ready:
            # A secured cluster does not print its secrets.
            self._ready.update(json.loads(Path(self._ready["dataDir"], "cluster.lock").read_bytes())["ready"])
        return self._ready

    def report(self, since_ms: int, keep: bool) -> str:
        """Never raises, because that would hide the test's own failure."""
        assert self._ready is not None
        args = ["report", f"--data-dir={self._ready['dataDir']}", f"--since={since_ms}", *(["--keep"] if keep else [])]
        try:
            text = subprocess.check_output([*COMMAND, *args], env=node_environment(), timeout=REPORT_TIMEOUT_SECONDS)
        except (OSError, subprocess.SubprocessError) as error:
            return f"Vitrine's report is unavailable: {error}"
        self.is_kept |= keep
        return text.decode(errors="replace")

    def stop(self) -> None:
        if self.is_kept or os.getpid() != self._owner_pid:
            self._channel.close()
            return
        self._child.terminate()
        self._channel.close()
        try:
            self._child.wait(STOP_TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            self._child.kill()
            self._child.wait()

    def _read_output(self) -> None:
        """Continues after the start, because a full pipe would block the cluster."""
        assert self._child.stdout is not None
        with self._child.stdout as output:
            for line in output:
                if not self._settled.is_set():
                    self._read_line(line.decode(errors="replace").rstrip())
        self._settled.set()

    def _read_line(self, line: str) -> None:
        try:
            event = json.loads(line)
        except ValueError:
            event = None
        match event:
            case {"event": "ready"}:
                self._ready = event
                self._settled.set()
            case {"event": "warning", "sentence": message}:
                self._warnings.append(message)
            case {"event": "refused", "sentence": message}:
                self._errors.append(message)
            case None:
                self._errors.append(line)
