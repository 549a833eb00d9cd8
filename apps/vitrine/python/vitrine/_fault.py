"""A fault rule or an outage that the cluster has accepted."""

import math
import time
from typing import Any, Self

from ._api import Api, VitrineError
from ._arguments import deadline_after, require_integer

# The server ends a wait after a minute.
WAIT_MAX_MS = 60_000
OUTAGE_HITS = "an outage counts only HTTP and WebSocket requests, not Kafka clients; check the client instead"


class Fault:
    """In force until `remove()`, the end of its `with` block, its expiry or a reset."""

    def __init__(self, api: Api, rule: dict[str, object]) -> None:
        __tracebackhide__ = True
        fields = {name: value for name, value in rule.items() if value is not None}
        self.id: int = api.request("POST", "/v1/faults", fields)["id"]
        self._api = api
        self._path = f"/v1/faults/{self.id}"
        times = rule.get("times")
        self._expected_hits = times if isinstance(times, int) else 1
        # The cluster forgets a removed rule, but a test may still read its hits.
        self._removed: dict[str, Any] | None = None

    def status(self) -> dict[str, Any]:
        """The rule's `state`, `hits`, `selected`, `last_hits` and `warnings`."""
        return self._read("")

    def hits(self) -> int:
        """The number of requests that the rule has taken so far. An outage does not count Kafka clients."""
        return int(self.status()["hits"])

    def wait_for_hits(self, count: int | None = None, *, timeout: float = 30) -> list[dict[str, Any]]:
        """Waits `timeout` seconds for `count` hits, by default the rule's `times` or one. Returns the last 100."""
        __tracebackhide__ = True
        count = self._expected_hits if count is None else count
        require_integer("count", count)
        deadline = deadline_after(timeout)
        status = self.status()
        while status["hits"] < count:
            left_ms = (deadline - time.monotonic()) * 1000
            if status["state"] != "active" or left_ms <= 0:
                when = f"after {timeout} s" if status["state"] == "active" else f"and is {status['state']}"
                summary = f"Fault rule {self.id} ({status['description']}) has {status['hits']} of {count} hits {when}"
                unmatched = [] if status["selected"] else ["no request matched its selectors"]
                reasons = [OUTAGE_HITS] if status["rule"].get("outage") else unmatched
                raise VitrineError("; ".join([summary, *reasons, *status["warnings"]]))
            status = self._read(f"?hits={count}&wait={math.ceil(min(left_ms, WAIT_MAX_MS))}ms")
        return list(status["last_hits"])

    def remove(self) -> None:
        """Ends the rule or outage, and releases the requests that it delays. Further calls have no effect."""
        try:
            self._removed = self._removed or self._api.request("DELETE", self._path)
        except VitrineError as error:
            # A reset has already removed it.
            if error.status != 404:
                raise

    end = remove

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_exception: object) -> None:
        self.remove()

    def _read(self, query: str) -> dict[str, Any]:
        return dict(self._removed or self._api.request("GET", self._path + query))
