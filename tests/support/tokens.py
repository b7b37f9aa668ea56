# SPDX-License-Identifier: Apache-2.0
"""Signs JSON Web Tokens (JWT) as an application would."""

import base64
import hashlib
import hmac
import json
from typing import Any


def encoded(part: bytes) -> str:
    return base64.urlsafe_b64encode(part).rstrip(b"=").decode()


def token(key: str, algorithm: str = "HS256", **claims: Any) -> str:
    head, body = (encoded(json.dumps(part).encode()) for part in ({"alg": algorithm, "typ": "JWT"}, claims))
    signed = f"{head}.{body}"
    return f"{signed}.{encoded(hmac.new(key.encode(), signed.encode(), hashlib.sha256).digest())}"


def for_collection(key: str, collection: str, access: str, **claims: Any) -> str:
    return token(key, access=[{"collection": collection, "access": access}], **claims)
