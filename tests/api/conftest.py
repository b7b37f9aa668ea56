# SPDX-License-Identifier: Apache-2.0
"""Fixtures that give each API test its own collections on the shared server."""

import itertools

import pytest

_collection_numbers = itertools.count()


@pytest.fixture
def server(shared_server):
    shared_server.assert_running()
    yield shared_server
    shared_server.assert_running()


@pytest.fixture
def rest(server):
    return server.client


@pytest.fixture
def new_collection(rest):
    """Returns a factory for collections that are dropped when the test ends. `body` is the body of the create request."""
    created = []

    def make(body=None, size=4, distance="Dot", **extra):
        collection = rest.collection(f"c{next(_collection_numbers)}")
        if body is None:
            body = {"vectors": {"size": size, "distance": distance}}
        assert collection.create({**body, **extra}).result is True
        created.append(collection)
        return collection

    yield make
    for collection in created:
        collection.drop()


@pytest.fixture
def points(new_collection):
    """An empty collection with one unnamed 4-dimensional vector and Dot distance."""
    return new_collection()
