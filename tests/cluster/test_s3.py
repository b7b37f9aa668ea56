# SPDX-License-Identifier: Apache-2.0
"""The S3 client, exercised through backups: addressing, credentials, retries and archived objects."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest

from support.faulty_s3 import FaultyS3
from support.identity_provider import ROLE_ARN, IdentityProvider
from support.object_store import ACCESS_KEY, SECRET_KEY, ObjectStore, s3_settings
from support.rest_client import RestClient
from support.server_process import ServerProcess


@pytest.fixture(scope="module")
def issuer(tmp_path_factory: pytest.TempPathFactory) -> Iterator[IdentityProvider]:
    provider = IdentityProvider(tmp_path_factory.mktemp("issuer"))
    yield provider
    provider.stop()


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory, issuer: IdentityProvider) -> Iterator[ObjectStore]:
    made = ObjectStore(tmp_path_factory.mktemp("s3"), issuer.iam_configuration())
    yield made
    made.stop()


@pytest.fixture
def faulty() -> Iterator[FaultyS3]:
    made = FaultyS3()
    yield made
    made.stop()


@pytest.fixture
def start(new_peer: Any) -> Any:
    """Starts a standalone server with one point in the collection `c`."""
    def started(settings: dict[str, str]) -> RestClient:
        client: RestClient = new_peer(kind=ServerProcess, settings=settings).start().client
        assert client.collection("c").create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
        assert client.collection("c").upsert([{"id": 1, "vector": [1, 2]}]).result
        return client
    return started


def back_up(client: RestClient) -> str:
    name: str = client.post("/backups", wait=True).result["name"]
    assert name in [backup["name"] for backup in client.get("/backups").result["backups"] if backup["state"] == "complete"]
    return name


def restore(client: RestClient, name: str, into: str = "restored") -> None:
    assert client.post(f"/backups/{name}/restore", {"rename": {"c": into}}, wait=True).result
    assert client.collection(into).count().result["count"] == 1


def test_a_prefix_that_needs_escaping(start: Any, store: ObjectStore) -> None:
    client = start(store.settings("./o'brien \"größe\" a+b=c&d"))
    restore(client, back_up(client))


def test_virtual_hosted_addressing(start: Any, store: ObjectStore) -> None:
    # libcurl resolves every name below `localhost` to loopback by itself.
    client = start({**store.settings("virtual"), **s3_settings(endpoint=f"http://localhost:{store.port}", addressing_style="virtual")})
    name = back_up(client)
    restore(start(store.settings("virtual")), name)


def temporary_credentials(store: ObjectStore, issuer: IdentityProvider) -> dict[str, str]:
    form = {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": ROLE_ARN, "RoleSessionName": "test",
            "WebIdentityToken": issuer.token()}
    sts = RestClient(store.host, store.port)
    response = sts.post("/", raw=urlencode(form), headers={"Content-Type": "application/x-www-form-urlencoded"})
    sts.close()
    assert response.status == 200, response
    fields = dict(re.findall(r"<(\w+)>([^<]+)<", response.text))
    return {"access_key": fields["AccessKeyId"], "secret_key": fields["SecretAccessKey"], "session_token": fields["SessionToken"]}


def test_a_session_token(start: Any, store: ObjectStore, issuer: IdentityProvider) -> None:
    client = start({**store.settings("session"), **s3_settings(**temporary_credentials(store, issuer))})
    restore(client, back_up(client))


def test_the_credentials_file_is_read_again(start: Any, store: ObjectStore, tmp_path: Path) -> None:
    file = tmp_path / "credentials"
    client = start(s3_settings(bucket=store.bucket, endpoint=store.url, prefix="file", credentials_file=str(file), profile="backups",
                               retry_timeout_sec="0"))
    assert "cannot read the S3 credentials file" in client.get("/backups").error
    file.write_text(f"[backups]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = outdated\n")
    assert "SignatureDoesNotMatch" in client.get("/backups").error
    file.write_text(f"[backups]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {SECRET_KEY}\n")
    back_up(client)


def test_web_identity(start: Any, store: ObjectStore, issuer: IdentityProvider, tmp_path: Path) -> None:
    file = tmp_path / "token"
    expired = issuer.token(valid_seconds=-3600)
    file.write_text(expired)
    client = start(s3_settings(bucket=store.bucket, endpoint=store.url, prefix="identity", web_identity__token_file=str(file),
                               web_identity__role_arn=ROLE_ARN, web_identity__sts_endpoint=store.url, retry_timeout_sec="0"))
    error = client.get("/backups").error
    assert "rejected the web identity token" in error and expired not in error
    file.write_text(issuer.token() + "\n")
    restore(client, back_up(client))


def test_transient_errors_are_retried_on_persistent_connections(start: Any, faulty: FaultyS3) -> None:
    client = start(faulty.settings())
    faulty.failures = [(400, "RequestTimeout"), (503, "SlowDown"), (400, "ExpiredToken")]
    restore(client, back_up(client))
    assert faulty.failures == []
    assert len(faulty.connections) * 3 < faulty.requests


def test_retries_end_after_the_timeout(start: Any, faulty: FaultyS3) -> None:
    client = start({**faulty.settings(), **s3_settings(retry_timeout_sec="1")})
    faulty.failures = [(503, "SlowDown")] * 10_000
    assert "SlowDown" in client.post("/backups", wait=True).error


def test_archived_objects_count_as_absent_until_restored(start: Any, faulty: FaultyS3) -> None:
    client = start(faulty.settings())
    first = back_up(client)
    faulty.archived = set(faulty.objects)
    assert "archive storage class" in client.post(f"/backups/{first}/restore", {"rename": {"c": "d"}}, wait=True).error
    faulty.restored = set(faulty.archived)
    restore(client, first, "thawed")

    assert client.collection("thawed").drop().result is True
    faulty.archived, faulty.restored = {key for key in faulty.objects if key.startswith("objects/")}, set()
    restore(client, back_up(client))
