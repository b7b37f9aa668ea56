# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by ./dev. Installs packages, creates the Python environment, configures and builds. Requires $root, $logs, $venv and $jobs.

say() { printf '== %s\n' "$*"; }
die() {
    printf 'error: %s\n' "$*" >&2
    exit 1
}

# Runs a command as root, through sudo if the current user is not root.
as_root() {
    if [ "$(id -u)" = 0 ]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo "$@"
    else
        die "this command requires root or sudo: $*"
    fi
}

# ensure_packages LIST...: installs the missing packages from the given list files. Does not run apt if none is missing.
ensure_packages() {
    local wanted installed missing
    wanted=$(sed -e 's/#.*//' -e 's/[[:space:]]//g' -e '/^$/d' "$@" | sort -u)
    # shellcheck disable=SC2016
    installed=$(dpkg-query -W -f='${db:Status-Status} ${Package}\n' 2>/dev/null |
        sed -n 's/^installed //p' | sort -u)
    missing=$(comm -23 <(printf '%s\n' "$wanted") <(printf '%s\n' "$installed"))
    [ -n "$missing" ] || return 0
    say "installing Debian packages: $(tr '\n' ' ' <<<"$missing")"
    mkdir -p "$logs"
    local log=$logs/apt.log
    # shellcheck disable=SC2086
    if ! { as_root apt-get update &&
        as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $missing; } \
        >"$log" 2>&1; then
        tail -n 20 "$log" >&2
        die "apt-get failed; full log: $log"
    fi
}

# Clang rejects a precompiled header after a package upgrade has changed a system header, and Ninja does not notice such a change, since
# packages keep the old times of their files. The compiler cache makes the rebuild cheap where nothing has changed.
drop_stale_precompiled_headers() {
    [ ! -d "$root/build" ] || find "$root/build" -maxdepth 4 -name cmake_pch.hxx.pch ! -newer /var/lib/dpkg/status -delete
}

# The web UI is built with Node.js. An existing installation is used even if it is not Debian's.
ensure_node() {
    command -v npm >/dev/null && return 0
    ensure_packages <(printf '%s\n' nodejs npm)
}

# SeaweedFS is the S3 server for the tests, and Debian does not package it. Without micromamba, the S3 tests fail and say what to install.
ensure_seaweedfs() {
    local prefix=$root/build/seaweedfs
    if [ -x "$prefix/bin/weed" ] || command -v weed >/dev/null || ! command -v micromamba >/dev/null; then return 0; fi
    say "installing SeaweedFS from conda-forge"
    micromamba create -y -q -p "$prefix" -c conda-forge seaweedfs=4.18 || die "cannot install SeaweedFS into $prefix"
}

# Creates the Python virtual environment, and recreates it whenever the requirements file changes.
ensure_venv() {
    local list=$root/tests/requirements.txt stamp=$venv/requirements.txt
    cmp -s "$list" "$stamp" && return 0
    say "creating the Python environment (tests/requirements.txt)"
    mkdir -p "$logs"
    rm -rf "$venv"
    if ! { /usr/bin/python3 -m venv "$venv" &&
        "$venv/bin/pip" install --disable-pip-version-check -r "$list"; } >"$logs/venv.log" 2>&1; then
        tail -n 20 "$logs/venv.log" >&2
        die "cannot create build/venv; full log: $logs/venv.log"
    fi
    cp "$list" "$stamp"
}

# configure PRESET: runs CMake only if the build directory is not configured yet. Ninja reconfigures when a CMake file changes.
configure() {
    local preset=$1
    [ -f "$root/build/$preset/build.ninja" ] && return 0
    mkdir -p "$logs"
    if ! (cd "$root" && cmake --preset "$preset") >"$logs/configure-$preset.log" 2>&1; then
        rm -f "$root/build/$preset/build.ninja"
        tail -n 30 "$logs/configure-$preset.log" >&2
        die "cannot configure preset $preset"
    fi
}

# build_targets PRESET TARGET...: shows Ninja's progress on a terminal, and otherwise only occasional progress lines and the errors. With
# QD_KEEP_GOING=1, targets that do not depend on a failed target are still built.
build_targets() {
    local preset=$1 log started=$SECONDS
    shift
    configure "$preset"
    drop_stale_precompiled_headers
    mkdir -p "$logs"
    log=$logs/build-$preset.log
    say "building preset $preset ($*)"
    local status=0 keep_going=$((${QD_KEEP_GOING:-0} ? 0 : 1))
    if [ -t 1 ]; then
        ninja -C "$root/build/$preset" -j "$jobs" -k "$keep_going" "$@" || status=$?
    else
        # Every 50th line is enough to show progress.
        ninja -C "$root/build/$preset" -j "$jobs" -k "$keep_going" "$@" 2>&1 | tee "$log" |
            awk '/^\[[0-9]+\/[0-9]+\]/ && ++n % 50 == 0 { print; fflush() }' || status=$?
        [ "$status" = 0 ] || grep -nE '^FAILED|error:|undefined' "$log" | cut -c 1-300 | head -n 60 || true
    fi
    [ "$status" = 0 ] || die "the build of preset $preset failed (log: $log)"
    say "built preset $preset in $((SECONDS - started)) s"
}
