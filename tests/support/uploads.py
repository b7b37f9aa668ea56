# SPDX-License-Identifier: Apache-2.0
"""Uploads snapshots as multipart requests."""


def upload(rest, url, content, name="a.snapshot", field="snapshot", **query):
    """Posts `content` as a file in a multipart form."""
    head = f'--sep\r\nContent-Disposition: form-data; name="{field}"; filename="{name}"\r\n\r\n'
    raw = head.encode() + content + b"\r\n--sep--\r\n"
    return rest.request("POST", url, raw=raw, headers={"Content-Type": "multipart/form-data; boundary=sep"}, **query)
