# SPDX-License-Identifier: Apache-2.0
# The first stage compiles the server. The last stage holds only the binary and its libraries.
#   docker build -f docker/Dockerfile -t qdrantd .
#   docker run -p 127.0.0.1:6333:6333 -v qdrantd_storage:/qdrant/storage qdrantd
# Three peers: docker compose -f docker/compose.yaml up --build
# SERVER names the stage or image that provides the binary. `./dev package image` passes one with an existing build.
ARG SERVER=build

FROM debian:bookworm-slim AS build
WORKDIR /source
# The packages come first, so that this layer stays cached when the sources change. Node.js is needed only for the web UI.
COPY cmake/packages.txt cmake/packages.txt
RUN apt-get update \
    && grep -v '^#' cmake/packages.txt > /tmp/packages \
    && printf 'nodejs\nnpm\n' >> /tmp/packages \
    && xargs -a /tmp/packages apt-get install -y --no-install-recommends \
    && rm -rf /var/lib/apt/lists/*
COPY CMakeLists.txt CMakePresets.json ./
COPY cmake cmake
COPY docs/reference/openapi docs/reference/openapi
COPY include include
COPY proto proto
COPY src src
RUN cmake --preset release \
    && cmake --build --preset release --target qdrantd \
    && strip --strip-debug build/release/qdrantd

# hadolint ignore=DL3006
FROM ${SERVER} AS server

FROM debian:bookworm-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends \
        ca-certificates \
        libbrotli1 \
        libbz2-1.0 \
        libc-ares2 \
        libcurl4 \
        libfmt9 \
        libicu72 \
        libisal2 \
        libjemalloc2 \
        libjwt0 \
        liblz4-1 \
        libre2-9 \
        libroaring0 \
        libsimdjson14 \
        libsnappy1v5 \
        libspdlog1.10 \
        libssl3 \
        libstdc++6 \
        libstemmer0d \
        libxxhash0 \
        libyaml-cpp0.7 \
        libzstd1 \
        tini \
        zlib1g \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 1000 --create-home qdrant \
    && mkdir -p /qdrant/storage /qdrant/snapshots \
    && ln -s qdrantd /qdrant/qdrant \
    && chown -R qdrant:qdrant /qdrant
COPY --from=server /source/build/release/qdrantd /qdrant/qdrantd
COPY docker/entrypoint.sh /qdrant/entrypoint.sh
COPY config/config.yaml config/production.yaml /qdrant/config/
# A numeric user lets the container runtime verify that it is not root.
USER 1000:1000
WORKDIR /qdrant
ENV RUN_MODE=production
# 6333 is the REST API. 6335 is for traffic between peers; do not publish it.
EXPOSE 6333 6335
VOLUME ["/qdrant/storage", "/qdrant/snapshots"]
# This checks liveness. Readiness depends on other peers, so waiting for it could keep a stopped cluster from starting.
HEALTHCHECK --interval=5s --timeout=3s --start-period=30s --retries=5 \
    CMD ["bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/${QDRANT__SERVICE__HTTP_PORT:-6333} && printf 'GET /healthz HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' >&3 && grep -qE ' 200 |speaks HTTPS' <&3"]
# Commands from Qdrant's documentation work unchanged: docker run qdrantd ./qdrant --uri http://qdrant_node_1:6335
ENTRYPOINT ["tini", "--", "./entrypoint.sh"]
CMD ["./qdrantd"]
