# SPDX-License-Identifier: Apache-2.0
"""An OpenID Connect issuer on loopback, whose tokens the object store exchanges for temporary credentials."""

import base64
import http.server
import json
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

ROLE_ARN = "arn:aws:iam::role/backups"
AUDIENCE = "qdrantd"


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*arguments: str, stdin: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *arguments], input=stdin, check=True, capture_output=True).stdout


class IdentityProvider:
    def __init__(self, directory: Path) -> None:
        self._key = str(directory / "issuer.key")
        openssl("genrsa", "-out", self._key, "2048")
        modulus = bytes.fromhex(openssl("rsa", "-in", self._key, "-noout", "-modulus").decode().partition("=")[2])
        keys = json.dumps({"keys": [{"kty": "RSA", "kid": "1", "use": "sig", "alg": "RS256", "n": base64url(modulus), "e": "AQAB"}]}).encode()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.send_response(200)
                self.end_headers()
                self.wfile.write(keys)

            def log_message(self, *_: Any) -> None:
                pass

        self._server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()

    def token(self, valid_seconds: int = 3600) -> str:
        claims = {"iss": self.url, "aud": AUDIENCE, "sub": "peer", "exp": int(time.time()) + valid_seconds}
        signed = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "1"}, claims))
        return f"{signed}.{base64url(openssl('dgst', '-sha256', '-sign', self._key, stdin=signed.encode()))}"

    def iam_configuration(self) -> dict[str, Any]:
        """Makes SeaweedFS grant ROLE_ARN, with full access, to the bearers of our tokens."""
        def policy(**statement: Any) -> dict[str, Any]:
            return {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **statement}]}

        return {
            "sts": {"tokenDuration": "1h", "maxSessionLength": "12h", "issuer": "sts", "signingKey": base64.b64encode(b"k" * 32).decode()},
            "providers": [{"name": "tests", "type": "oidc", "enabled": True,
                           "config": {"issuer": self.url, "clientId": AUDIENCE, "jwksUri": f"{self.url}/keys"}}],
            "policy": {"defaultEffect": "Deny"},
            "policies": [{"name": "all", "document": policy(Action=["s3:*"], Resource=["*"])}],
            "roles": [{"roleName": "backups", "roleArn": ROLE_ARN, "attachedPolicies": ["all"],
                       "trustPolicy": policy(Principal={"Federated": "*"}, Action=["sts:AssumeRoleWithWebIdentity"])}]}

    def stop(self) -> None:
        self._server.shutdown()
        self._server.server_close()
