# SPDX-License-Identifier: Apache-2.0
"""A plain HTTP client with JSON bodies that exposes every detail of the response."""

import http.client
import json
import select
import socket
import threading
from urllib.parse import quote, urlencode

from support.waiting import SLOWDOWN, RequestRejected


class NoResponse(Exception):
    """The connection failed or closed before a complete response arrived."""


class RestResponse:
    """The status, headers and body of a response."""

    def __init__(self, status, headers, body, request):
        self.status = status
        self.headers = headers
        self.body = body
        self.request = request

    @property
    def text(self):
        return self.body.decode("utf-8")

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def result(self):
        """The `result` field of a successful response. Raises RequestRejected on an error status."""
        if self.status != 200:
            raise RequestRejected(str(self))
        document = self.json
        assert document["status"] == "ok" and document["time"] >= 0, str(self)
        return document["result"]

    @property
    def error(self):
        """The message of an error response. Fails if the response is not a well-formed error."""
        assert self.status >= 400, str(self)
        document = self.json
        assert "result" not in document, str(self)
        assert document["time"] >= 0, str(self)
        return document["status"]["error"]

    def expect_error(self, status, part):
        """Asserts the status and that the error message contains `part`. Returns the message."""
        assert self.status == status, f"expected {status} {part!r}\n{self}"
        assert part in self.error, f"expected {part!r}\n{self}"
        return self.error

    def __str__(self):
        return f"{self.request} -> {self.status} {self.body[:1500]!r}"


class RestClient:
    """Keeps one keep-alive connection per thread.

    Without `retry`, a request is never resent after a connection failure. `tls` is the SSL context for HTTPS.
    """

    def __init__(self, host, port, timeout=30.0, retry=True, tls=None):
        self.host = host
        self.port = port
        self.timeout = timeout * SLOWDOWN
        self.api_key = None  # sent with every request that does not set its own
        self._retry = retry
        self._tls = tls
        self._local = threading.local()

    def _connection(self):
        connection = getattr(self._local, "connection", None)
        if connection is not None and connection.sock is not None:
            # Reopen a connection that the server closed while it was idle, as HTTP libraries do.
            idle = select.poll()
            idle.register(connection.sock, select.POLLIN)
            if idle.poll(0):
                connection.close()
        if connection is None:
            if self._tls is None:
                connection = http.client.HTTPConnection(self.host, self.port, timeout=self.timeout)
            else:
                connection = http.client.HTTPSConnection(self.host, self.port, timeout=self.timeout, context=self._tls)
            self._local.connection = connection
        return connection

    def close(self):
        connection = getattr(self._local, "connection", None)
        if connection is not None:
            connection.close()
            self._local.connection = None

    def request(self, method, path, body=None, raw=None, headers=None, **query):
        """Sends `body` as JSON, or `raw` (bytes or text) unchanged. `query` becomes the query string."""
        if query:
            words = {k: str(v).lower() if isinstance(v, bool) else v for k, v in query.items()}
            path += ("&" if "?" in path else "?") + urlencode(words)
        data = raw if raw is not None else None if body is None else json.dumps(body)
        if isinstance(data, str):
            data = data.encode("utf-8")
        sent = {**({"api-key": self.api_key} if self.api_key else {}), **(headers or {})}
        if data is not None and not any(name.lower() == "content-type" for name in sent):
            sent["Content-Type"] = "application/json"
        description = f"{method} {path} {(data or b'')[:600]!r}"
        reused = self._retry and getattr(self._local, "connection", None) is not None
        for attempt in range(2):
            connection = self._connection()
            try:
                connection.request(method, path, body=data, headers=sent)
                response = connection.getresponse()
                complete = RestResponse(response.status, response.headers, response.read(), description)
                if response.will_close:
                    self.close()
                return complete
            except (http.client.RemoteDisconnected, ConnectionResetError, BrokenPipeError) as disconnect:
                self.close()
                # The server may have closed a reused connection while it was idle, so retry once on a new one.
                if attempt == 1 or not reused:
                    raise NoResponse(f"{description}: {disconnect!r}") from disconnect
            except (OSError, http.client.HTTPException) as failed:
                self.close()
                raise NoResponse(f"{description}: {failed!r}") from failed
        raise NoResponse(description)

    def get(self, path, **more):
        return self.request("GET", path, **more)

    def put(self, path, body=None, **more):
        return self.request("PUT", path, body, **more)

    def post(self, path, body=None, **more):
        return self.request("POST", path, body, **more)

    def patch(self, path, body=None, **more):
        return self.request("PATCH", path, body, **more)

    def delete(self, path, body=None, **more):
        return self.request("DELETE", path, body, **more)

    def collection(self, name):
        return CollectionClient(self, name)

    def raw_socket(self, timeout=None):
        """Opens a plain TCP connection, for tests of misbehaving clients."""
        return socket.create_connection((self.host, self.port), timeout or self.timeout)


class CollectionClient:
    """Shorthands for the requests on one collection. Writes use wait=true by default."""

    def __init__(self, client, name):
        self.client = client
        self.name = name
        self.path = f"/collections/{quote(name, safe='')}"

    def create(self, body=None, **query):
        return self.client.put(self.path, body if body is not None else {}, **query)

    def drop(self):
        return self.client.delete(self.path)

    def info(self):
        return self.client.get(self.path)

    def patch(self, body):
        return self.client.patch(self.path, body)

    def _write(self, method, tail, body, wait=True, **query):
        return self.client.request(method, f"{self.path}{tail}", body, wait=wait, **query)

    def upsert(self, points, wait=True, **extra):
        return self._write("PUT", "/points", {"points": points, **extra}, wait)

    def upsert_batch(self, ids, vectors, payloads=None, **extra):
        batch = {"ids": ids, "vectors": vectors}
        if payloads is not None:
            batch["payloads"] = payloads
        return self._write("PUT", "/points", {"batch": batch, **extra})

    def delete(self, wait=True, **selector):
        return self._write("POST", "/points/delete", selector, wait)

    def set_payload(self, payload, wait=True, **selector):
        return self._write("POST", "/points/payload", {"payload": payload, **selector}, wait)

    def overwrite_payload(self, payload, wait=True, **selector):
        return self._write("PUT", "/points/payload", {"payload": payload, **selector}, wait)

    def delete_payload(self, keys, wait=True, **selector):
        return self._write("POST", "/points/payload/delete", {"keys": keys, **selector}, wait)

    def clear_payload(self, wait=True, **selector):
        return self._write("POST", "/points/payload/clear", selector, wait)

    def update_vectors(self, points, wait=True, **extra):
        return self._write("PUT", "/points/vectors", {"points": points, **extra}, wait)

    def delete_vectors(self, names, wait=True, **selector):
        return self._write("POST", "/points/vectors/delete", {"vector": names, **selector}, wait)

    def batch(self, operations, wait=True):
        return self._write("POST", "/points/batch", {"operations": operations}, wait)

    def create_index(self, field, schema, wait=True):
        return self._write("PUT", "/index", {"field_name": field, "field_schema": schema}, wait)

    def drop_index(self, field, wait=True):
        return self._write("DELETE", f"/index/{quote(field, safe='')}", None, wait)

    def point(self, point_id):
        return self.client.get(f"{self.path}/points/{point_id}")

    def retrieve(self, ids, **body):
        return self.client.post(f"{self.path}/points", {"ids": ids, **body})

    def scroll(self, **body):
        return self.client.post(f"{self.path}/points/scroll", body)

    def scroll_all(self, page=64, **body):
        """Returns every matching record by following the pagination."""
        records, offset = [], None
        while True:
            request = {"limit": page, **body}
            if offset is not None:
                request["offset"] = offset
            result = self.scroll(**request).result
            records += result["points"]
            offset = result["next_page_offset"]
            if offset is None:
                return records

    def ids(self, filter=None):
        body = {"with_payload": False}
        if filter is not None:
            body["filter"] = filter
        return [record["id"] for record in self.scroll_all(**body)]

    def count(self, **body):
        return self.client.post(f"{self.path}/points/count", body)

    def query(self, **body):
        return self.client.post(f"{self.path}/points/query", body)

    def query_batch(self, searches):
        return self.client.post(f"{self.path}/points/query/batch", {"searches": searches})

    def search(self, **body):
        return self.client.post(f"{self.path}/points/search", body)

    def search_batch(self, searches):
        return self.client.post(f"{self.path}/points/search/batch", {"searches": searches})
