#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Starts the server in a container: `entrypoint.sh [FLAG...]`, or `entrypoint.sh COMMAND [ARGUMENT...]`.
#
# With QDRANT_ALLOW_RECOVERY_MODE=true, a server that is killed (status 137, usually out of memory) before it has opened its
# collections is restarted once in recovery mode, in which collections can be inspected and deleted. The server signals that its
# collections are open by creating .qdrant-initialized, or the file that QDRANT_INIT_FILE_PATH names.

marker=${QDRANT_INIT_FILE_PATH:-.qdrant-initialized}

case ${1:--} in
    -*) set -- ./qdrantd "$@" ;;
esac

run() {
    "$@" &
    server=$!
    # A background command may ignore SIGINT, so both signals are forwarded as SIGTERM.
    trap 'kill -TERM "$server" 2>/dev/null' TERM INT
    # A signal interrupts `wait` before the server has exited, so wait again.
    while :; do
        wait "$server"
        status=$?
        kill -0 "$server" 2>/dev/null || return "$status"
    done
}

rm -f "$marker"
run "$@"
status=$?
if [ "$status" -eq 137 ] && [ "${QDRANT_ALLOW_RECOVERY_MODE:-false}" = true ] && [ ! -e "$marker" ]; then
    echo "The server was killed while it opened its collections. It starts in recovery mode." >&2
    export QDRANT__STORAGE__RECOVERY_MODE="Qdrant was killed while it loaded its collections, probably because it ran out of memory. \
Delete collections that are too large, or add memory, and restart the server."
    run "$@"
    status=$?
fi
exit "$status"
