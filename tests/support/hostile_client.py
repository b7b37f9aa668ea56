# SPDX-License-Identifier: Apache-2.0
"""Helpers for clients that violate HTTP or abuse connections."""

import resource
import select
import socket

from support.waiting import Deadline


def raise_descriptor_limit(wanted):
    """Raises this process's file descriptor limit to allow `wanted` connections. Fails if the hard limit is too low."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    needed = wanted + 200
    if soft < needed:
        assert hard == resource.RLIM_INFINITY or hard >= needed, f"{needed} descriptors needed, {hard} allowed"
        resource.setrlimit(resource.RLIMIT_NOFILE, (needed, hard))


def _ready(connection, events, seconds):
    """Returns the events that occurred in time, or 0. It uses poll() because select() cannot handle descriptors above 1023."""
    poller = select.poll()
    poller.register(connection, events)
    return next((found for _, found in poller.poll(seconds * 1000)), 0)


def read_response(connection, seconds=10.0):
    """Reads until the response is complete or the connection closes. Returns (status or None, body)."""
    received = b""
    deadline = Deadline(seconds)
    while not deadline.passed():
        if not _ready(connection, select.POLLIN, deadline.left()):
            break
        try:
            part = connection.recv(1 << 16)
        except ConnectionResetError:
            break
        if not part:
            break
        received += part
        if _is_complete(received):
            break
    if not received.startswith(b"HTTP/"):
        return None, received
    head, _, body = received.partition(b"\r\n\r\n")
    return int(head.split()[1]), body


def _is_complete(received):
    head, found, body = received.partition(b"\r\n\r\n")
    if not found:
        return False
    for line in head.lower().split(b"\r\n"):
        if line.startswith(b"content-length:"):
            return len(body) >= int(line.split(b":")[1])
    return body.endswith(b"0\r\n\r\n")


def send_until_rejected(connection, parts, max_bytes):
    """Sends parts until the server responds or disconnects, or `max_bytes` are exceeded. Returns the number of bytes sent."""
    sent = 0
    for part in parts:
        if _ready(connection, select.POLLIN | select.POLLOUT, 10) != select.POLLOUT:
            return sent
        try:
            connection.sendall(part)
        except (BrokenPipeError, ConnectionResetError):
            return sent
        sent += len(part)
        if sent > max_bytes:
            return sent
    return sent


def is_closed(connection):
    """Returns whether the other side has closed the connection. Pending data is discarded."""
    while True:
        if not _ready(connection, select.POLLIN, 0):
            return False
        try:
            if not connection.recv(1 << 16):
                return True
        except (ConnectionResetError, BrokenPipeError):
            return True


def dribble(connection, byte=b"a"):
    """Sends one more byte. Returns False if the connection is closed."""
    try:
        connection.send(byte)
        return True
    except (BrokenPipeError, ConnectionResetError, TimeoutError, socket.timeout):
        return False
