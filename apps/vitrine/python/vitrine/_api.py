"""Requests to the cluster's HTTP API. Uses http.client, because urllib would send them to the proxy in HTTP_PROXY."""

import json
import ssl
import warnings
from base64 import b64encode
from contextlib import closing
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from string import punctuation
from typing import Any
from urllib.parse import quote, urlsplit

# Longer than the cluster's own limits, whose errors say more.
TIMEOUT_SECONDS = 150


class VitrineError(Exception):
    """The cluster did not start, or a request to it failed. `status` is the HTTP status, if there was a response."""

    def __init__(self, message: str, status: int | None = None) -> None:
        super().__init__(message)
        self.status = status


class Api:
    """Acts as the administrator on a secured cluster, and with the start-up token on any other."""

    def __init__(self, url: str, token: str, security: dict[str, str] | None) -> None:
        self.is_stopped = False
        self._address = urlsplit(url).netloc
        self._tls = ssl.create_default_context(cafile=security["ca_file"]) if security else None
        self._headers = {"Accept": "application/json", "Authorization": f"Bearer {token}", "Vitrine-Faults": "off"}
        if security:
            login = f"{security['username']}:{security['password']}"
            self._headers["Authorization"] = f"Basic {b64encode(login.encode()).decode()}"

    def request(self, method: str, path: str, body: object = None, wait_seconds: float = 0) -> Any:
        __tracebackhide__ = True
        if self.is_stopped:
            raise VitrineError(f"{method} {path} failed: the cluster was stopped; create a new Cluster")
        if not (isinstance(method, str) and method.isalpha() and isinstance(path, str) and path.startswith("/")):
            raise ValueError(f'expected a method and a path such as "GET", "/topics", not {method!r}, {path!r}')
        method, path = method.upper(), quote(path, safe=punctuation)
        headers = self._headers if body is None else {**self._headers, "Content-Type": "application/json"}
        try:
            with closing(self._connect(TIMEOUT_SECONDS + wait_seconds)) as connection:
                connection.request(method, path, None if body is None else json.dumps(body), headers)
                response = connection.getresponse()
                text = response.read().decode(errors="replace")
        except (OSError, HTTPException) as error:
            raise VitrineError(f"{method} {path} got no response from Vitrine at {self._address}: {error}") from None
        if warning := response.headers.get("Vitrine-Warning"):
            # Bypasses the filters, so that a suite that turns warnings into errors still passes.
            warnings.showwarning(UserWarning(warning), UserWarning, "vitrine", 0)
        is_json = response.headers.get_content_type().endswith(("/json", "+json"))
        reply = json.loads(text) if is_json and text else text or None
        if response.status < 300:
            return reply
        if isinstance(reply, dict):
            text = "; ".join(reply[name] for name in ("detail", "hint") if reply.get(name)) or text
        raise VitrineError(f"{method} {path} failed: {response.status} {text}", response.status)

    def _connect(self, timeout: float) -> HTTPConnection:
        if self._tls:
            return HTTPSConnection(self._address, timeout=timeout, context=self._tls)
        return HTTPConnection(self._address, timeout=timeout)
