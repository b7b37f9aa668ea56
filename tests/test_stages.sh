# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by ./dev. Defines the stages of `./dev test`. A stage that cannot run fails; no stage is skipped silently.
#
# Tests against running servers spend most of their time waiting, so a full run executes three groups of stages in parallel: the system
# tests, the API tests and, at a lower priority, the CPU-bound stages. The unit tests run last, with the machine to themselves.

api_stages=(api clients)
compute_stages=(build lint)
test_stages=(server system "${api_stages[@]}" "${compute_stages[@]}" unit)
# Long-running stages, which `./dev test --deep` runs after the others.
deep_stages=(headers integrations deep-clients deep-api deep-system upgrades deep-sim mutants packages instructions fuzz
    asan-build asan-unit asan-api asan-chaos tsan-build tsan-unit tsan-api tsan-chaos)
reports=$root/build/reports
# Disk space for the release build, one sanitizer build, the compiler cache and test data.
test_disk_gib=15

# Creating network namespaces and mounting file systems requires root.
with_root=()
[ "$EUID" -eq 0 ] || with_root=(sudo env PYTHONDONTWRITEBYTECODE=1)

# run_ctest PRESET LABELS SECONDS: runs the CTest tests of a preset whose label matches, and writes a report for each test case.
run_ctest() {
    local preset=$1 labels=$2 seconds=$3
    local out=$reports/$preset-unit
    [[ $labels == *unit* ]] || out=$reports/$preset-others
    rm -rf "$out"
    mkdir -p "$out"
    (cd "$root/build/$preset" &&
        GTEST_OUTPUT="xml:$out/" timeout -k 30 "$seconds" \
            ctest -L "$labels" --output-on-failure --no-tests=error -j "$jobs")
}

# run_pytest PRESET NAME SECONDS ARGUMENT...: runs Python tests against the server of a preset, without retries. A sanitizer report fails
# the stage even if no test noticed it, for example because the server was about to be killed anyway.
run_pytest() {
    local preset=$1 name=$2 seconds=$3 status=0
    shift 3
    local wrapper=() findings=$reports/$name-sanitizer
    [[ "$name" != *system && "$name" != *chaos && "$name" != upgrades ]] || wrapper=("${with_root[@]}")
    rm -rf "$reports/$name.xml" "$findings"
    mkdir -p "$findings"
    (cd "$root" &&
        "${wrapper[@]}" env QDRANTD_BINARY="$root/build/$preset/qdrantd" QDRANTD_TEST_SLOWDOWN="$(test_slowdown "$preset")" \
            QDRANTD_TEST_MEMORY_FACTOR="$([ "$preset" = release ] && echo 1 || echo 32)" \
            ASAN_OPTIONS="log_path='$findings/report'" UBSAN_OPTIONS="log_path='$findings/report' print_stacktrace=1" \
            TSAN_OPTIONS="log_path='$findings/report' suppressions='$root/cmake/tsan.supp' ignore_noninstrumented_modules=1" \
            timeout -k 30 --signal=INT "$seconds" \
            "$python" -m pytest -q -rfE --durations=10 --junitxml="$reports/$name.xml" "$@") || status=$?
    if ! rmdir "$findings" 2>/dev/null; then
        head -n 60 "$findings"/*
        die "a sanitizer reported errors: $findings"
    fi
    return "$status"
}

# Prints the factor by which test deadlines are extended. Even release tests need one, because they share the machine with the compiler.
test_slowdown() {
    case $1 in
        asan) echo 4 ;;
        tsan) echo 8 ;;
        *) echo 2 ;;
    esac
}

# Lists the directories with Python tests, except those that have their own stages.
system_test_directories() {
    (cd "$root" && git ls-files --cached --others --exclude-standard 'tests/*/test_*.py' |
        xargs -r -n1 dirname | sort -u | grep -vxE 'tests/(api|clients|integrations|lint)')
}

stage_lint() { verb_lint; }
stage_headers() { verb_lint --only headers; }
# Also builds the helper program that the tests against running servers call.
stage_server() { build_targets release qdrantd alter_payloads; }
stage_build() { QD_KEEP_GOING=1 build_targets release all; }
stage_unit() { run_ctest release '^(unit|script|sim|crash)$' 1800; }
# The seed is fixed, so that results change only when the code does. QDRANTD_SEED=N selects another seed.
stage_api() { QDRANTD_SEED=${QDRANTD_SEED-1} run_pytest release api 1500 -m "not deep" tests/api; }
stage_system() {
    local directories
    directories=$(system_test_directories) || die "no system tests found under tests/"
    # Use fewer kills, power cuts and corruptions, and shorter chaos runs. --deep runs the full amounts.
    export QDRANTD_KILLS=${QDRANTD_KILLS-15} QDRANTD_POWER_CUTS=${QDRANTD_POWER_CUTS-4}
    export QDRANTD_CORRUPTIONS=${QDRANTD_CORRUPTIONS-120} QDRANTD_CHAOS_SECONDS=${QDRANTD_CHAOS_SECONDS-30}
    # shellcheck disable=SC2086
    run_pytest release system 3300 -m "not deep" $directories
}
stage_clients() { run_pytest release clients 900 -m "not deep" tests/clients; }
stage_deep-api() { run_pytest release deep-api 3600 -m deep tests/api; }
stage_deep-clients() { run_pytest release deep-clients 3600 tests/clients; }
# The frameworks get their own virtual environment, because their dependencies differ from those of the other tests.
stage_integrations() {
    local list=$root/tests/integrations/requirements.txt environment=$root/build/integrations
    cmp -s "$list" "$environment/requirements.txt" || {
        rm -rf "$environment"
        /usr/bin/python3 -m venv "$environment"
        "$environment/bin/pip" install -q --disable-pip-version-check -r "$list"
        cp "$list" "$environment/requirements.txt"
    }
    local python=$environment/bin/python
    run_pytest release integrations 600 tests/integrations
}
stage_deep-system() {
    local directories
    # The packages have a stage of their own.
    directories=$(system_test_directories | grep -vx tests/packages) || die "no system tests found under tests/"
    # shellcheck disable=SC2086
    run_pytest release deep-system 7200 --ignore tests/cluster/test_upgrade.py $directories
}
# The first run builds the released versions, which takes about an hour of CPU time.
stage_upgrades() {
    "$python" "$root/tests/support/released_servers.py"
    run_pytest release upgrades 1200 tests/cluster/test_upgrade.py
}
# Each mutant is a deliberate bug in the Raft or the replication core, which the simulation must find.
stage_mutants() {
    build_targets release raft_sim replication_sim degraded_sim
    run_ctest release '^mutants$' 7200
}
# Tests the packages in minimal distributions and on a container engine.
stage_packages() {
    ensure_packages "$root/cmake/packaging/packages.txt" "$root/tests/packages/debian.txt"
    run_pytest release packages 3600 tests/packages
}
stage_deep-sim() {
    (verb_sim --seeds 20000)
    (verb_sim --replication --seeds 5000)
    build_targets release degraded_sim
    "$root/build/release/tests/sim/degraded_sim" --seeds 5000
}
# Counts the instructions of hot paths, which is independent of machine load.
stage_instructions() {
    ensure_packages <(echo valgrind)
    build_targets release hot_paths
    "$python" "$root/tests/instructions/count_instructions.py" "$root/build/release/tests/instructions/hot_paths"
}
stage_fuzz() {
    build_targets fuzz fuzz
    "$python" "$root/tests/support/fuzz_run.py" --seconds 60
}
stage_asan-build() { QD_KEEP_GOING=1 build_targets asan all; }
stage_asan-unit() { run_ctest asan '^(unit|script|crash)$' 3600; }
stage_asan-api() { run_pytest asan asan-api 5400 -m "not deep and not jemalloc" tests/api && run_pytest asan asan-extreme 1800 -m deep tests/api/test_extreme_requests.py; }
stage_asan-chaos() { run_pytest asan asan-chaos 1800 -m "not deep" tests/chaos/test_chaos.py; }
stage_tsan-build() { QD_KEEP_GOING=1 build_targets tsan all; }
stage_tsan-unit() { run_ctest tsan '^(unit|script|crash)$' 3600; }
stage_tsan-api() { run_pytest tsan tsan-api 7200 -m "not deep and not jemalloc" tests/api; }
stage_tsan-chaos() { run_pytest tsan tsan-chaos 1800 -m "not deep" tests/chaos/test_chaos.py; }

# ensure_disk GIB: fails unless that much disk space is available. The existing build directory counts as available.
ensure_disk() {
    local need=$1 free built=0
    free=$(df --output=avail -k "$root" | tail -n 1)
    [ ! -d "$root/build" ] || built=$(du -sk "$root/build" | cut -f 1)
    local have=$(((free + built) / 1048576))
    [ "$have" -ge "$need" ] ||
        die "a full test run needs $need GiB for $root/build, but only $have GiB are available (to run one stage: ./dev test --only STAGE)"
}

# drop_build STAGE: deletes a sanitizer's build directory after its last stage, unless one of its stages failed.
drop_build() {
    local stage=$1 preset=${1%-chaos}
    [[ "$stage" == [at]san-chaos ]] && ! grep -q "^$preset-.*FAILED" "$rows" || return 0
    rm -rf "$root/build/${preset:?}"
}

# run_stage STAGE: runs the stage and appends its result to the summary table in the file $rows.
run_stage() {
    local stage=$1 started=$SECONDS status result=ok
    say "stage $stage"
    set +e
    (
        set -e
        "stage_$stage"
    )
    status=$?
    set -e
    [ "$status" = 0 ] || result="FAILED (status $status)"
    say "stage $stage: $result after $((SECONDS - started)) s"
    printf '%-12s %6d s  %s\n' "$stage" $((SECONDS - started)) "$result" >>"$rows"
}

# start_group NAME NICENESS STAGE...: runs the stages in the background, with their output in a log.
start_group() {
    local name=$1 niceness=$2 stage
    shift 2
    # Job control gives these stages their own process group and restores the default handling of SIGINT, which some tests send.
    set -m
    (
        if [ "$niceness" != 0 ]; then
            renice -n "$niceness" -p "$BASHPID" >/dev/null
            ionice -c 3 -p "$BASHPID" || true
        fi
        for stage in "$@"; do run_stage "$stage"; done
    ) >"$logs/$name-stages.log" 2>&1 </dev/null &
    set +m
}

# Runs the three groups of stages, and prints the output of those in the background when they are done.
run_groups_in_parallel() {
    local api compute
    start_group api 0 "${api_stages[@]}"
    api=$!
    start_group compute 19 "${compute_stages[@]}"
    compute=$!
    # shellcheck disable=SC2064
    trap "kill -TERM -- -$api -$compute 2>/dev/null; exit 130" INT TERM
    run_stage system
    say "waiting for: ${api_stages[*]} ${compute_stages[*]}"
    wait "$api" || say "the API stages ended early"
    wait "$compute" || say "the build and lint stages ended early"
    trap - INT TERM
    cat "$logs/api-stages.log" "$logs/compute-stages.log"
}

# run_test_stages FULL STAGE...: runs the stages and continues after a failure, so that one run shows every failure. With FULL=1, it first
# runs the stage groups in parallel, and it deletes sanitizer builds that are no longer needed.
run_test_stages() {
    local full=$1 stages=("${@:2}") stage run_start=$SECONDS rows=$logs/stages.txt failed
    [ "$full" = 0 ] || ensure_disk "$test_disk_gib"
    for stage in "${stages[@]}"; do
        [[ " ${test_stages[*]} ${deep_stages[*]} " == *" $stage "* ]] || die "unknown stage '$stage' (see ./dev test --list)"
    done
    ensure_packages "$root/cmake/packages.txt" "$root/tests/packages.txt"
    ensure_node
    ensure_venv
    ensure_seaweedfs
    rm -rf "$reports"
    mkdir -p "$logs" "$reports"
    : >"$rows"
    if [ "$full" = 1 ]; then
        run_stage server
        run_groups_in_parallel
    fi
    for stage in "${stages[@]}"; do
        [ "$full" = 0 ] || ! grep -q "^$stage " "$rows" || continue
        run_stage "$stage"
        [ "$full" = 0 ] || drop_build "$stage"
    done
    for stage in "${stages[@]}"; do
        grep -q "^$stage " "$rows" || printf '%-12s %6d s  FAILED (did not run)\n' "$stage" 0 >>"$rows"
    done
    say "duration of each stage"
    cat "$rows"
    failed=$(awk '/FAILED/ { printf "%s ", $1 }' "$rows")
    "$python" "$root/tests/support/count_tests.py" --reports "$reports" --seconds $((SECONDS - run_start)) \
        --stages ${#stages[@]} --failed-stages "$failed"
}
