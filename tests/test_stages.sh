# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by ./dev: the stages of `./dev test`. A stage that cannot run fails; none is left out in silence.
#
# Tests of running servers wait more than they compute, so a whole run has three groups of stages at once: the system tests, the API tests, and at a
# lower priority the stages that only compute. Unit tests come last and have the machine to themselves.

api_stages=(api clients)
compute_stages=(build lint)
test_stages=(server system "${api_stages[@]}" "${compute_stages[@]}" unit)
# Long runs, by `./dev test --deep` after the others.
deep_stages=(headers integrations deep-clients deep-api deep-system upgrades deep-sim mutants packages instructions fuzz
    asan-build asan-unit asan-api asan-chaos tsan-build tsan-unit tsan-api tsan-chaos)
reports=$root/build/reports
# The release build and one sanitizer build, with the compiler cache and what tests write.
test_disk_gib=15

# Network namespaces and file systems are root's.
with_root=()
[ "$EUID" -eq 0 ] || with_root=(sudo env PYTHONDONTWRITEBYTECODE=1)

# run_ctest PRESET LABELS SECONDS: the registered tests of a preset whose label matches, with a report of each case.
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

# run_pytest PRESET NAME SECONDS ARGUMENT...: Python tests against the server of a preset. No test gets a second try. A sanitizer's
# report fails the stage even if no test noticed it, as when the server was about to be killed anyway.
run_pytest() {
    local preset=$1 name=$2 seconds=$3 status=0
    shift 3
    local by=() found=$reports/$name-sanitizer
    [[ "$name" != *system && "$name" != *chaos && "$name" != upgrades ]] || by=("${with_root[@]}")
    rm -rf "$reports/$name.xml" "$found"
    mkdir -p "$found"
    (cd "$root" &&
        "${by[@]}" env QDRANTD_BINARY="$root/build/$preset/qdrantd" QDRANTD_TEST_SLOWDOWN="$(test_slowdown "$preset")" \
            ASAN_OPTIONS="log_path='$found/report'" UBSAN_OPTIONS="log_path='$found/report' print_stacktrace=1" \
            TSAN_OPTIONS="log_path='$found/report' suppressions='$root/cmake/tsan.supp' ignore_noninstrumented_modules=1" \
            timeout -k 30 --signal=INT "$seconds" \
            "$python" -m pytest -q -rfE --durations=10 --junitxml="$reports/$name.xml" "$@") || status=$?
    if ! rmdir "$found" 2>/dev/null; then
        head -n 60 "$found"/*
        die "a sanitizer reported errors: $found"
    fi
    return "$status"
}

# The factor by which deadlines of tests are stretched. Tests of a release build share the machine with the compiler.
test_slowdown() {
    case $1 in
        asan) echo 4 ;;
        tsan) echo 8 ;;
        *) echo 2 ;;
    esac
}

# Folders with Python tests other than those that have their own stages.
system_test_folders() {
    (cd "$root" && git ls-files --cached --others --exclude-standard 'tests/*/test_*.py' |
        xargs -r -n1 dirname | sort -u | grep -vxE 'tests/(api|clients|integrations|lint)')
}

stage_lint() { verb_lint; }
stage_headers() { verb_lint --only headers; }
# With what tests of running servers call.
stage_server() { build_targets release qdrantd alter_payloads; }
stage_build() { QD_KEEP_GOING=1 build_targets release all; }
stage_unit() { run_ctest release '^(unit|script|sim|crash)$' 1800; }
# Of one seed, so that a build is judged by its changes. Others: QDRANTD_SEED=N.
stage_api() { QDRANTD_SEED=${QDRANTD_SEED-1} run_pytest release api 1500 -m "not deep" tests/api; }
stage_system() {
    local folders
    folders=$(system_test_folders) || die "no system tests found under tests/"
    # Fewer kills, power cuts and damages, shorter faults; all of them with --deep.
    export QDRANTD_KILLS=${QDRANTD_KILLS-15} QDRANTD_POWER_CUTS=${QDRANTD_POWER_CUTS-4}
    export QDRANTD_DAMAGES=${QDRANTD_DAMAGES-120} QDRANTD_CHAOS_SECONDS=${QDRANTD_CHAOS_SECONDS-30}
    # shellcheck disable=SC2086
    run_pytest release system 3300 -m "not deep" $folders
}
stage_clients() { run_pytest release clients 900 -m "not deep" tests/clients; }
stage_deep-api() { run_pytest release deep-api 3600 -m deep tests/api; }
stage_deep-clients() { run_pytest release deep-clients 3600 tests/clients; }
# Frameworks want packages of their own, which are not those of the other tests.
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
    local folders
    # The packages have a stage of their own.
    folders=$(system_test_folders | grep -vx tests/packages) || die "no system tests found under tests/"
    # shellcheck disable=SC2086
    run_pytest release deep-system 7200 --ignore tests/cluster/test_upgrade.py $folders
}
# The first run builds the released versions, which takes about an hour of CPU time.
stage_upgrades() {
    "$python" "$root/tests/support/released_servers.py"
    run_pytest release upgrades 1200 tests/cluster/test_upgrade.py
}
# Each mutant is a deliberate bug in the Raft or the replication core, which the simulation must find.
stage_mutants() {
    build_targets release raft_sim replication_sim stand_in_sim
    run_ctest release '^mutants$' 7200
}
# In bare distributions, and on a container engine.
stage_packages() {
    ensure_packages "$root/cmake/packaging/packages.txt" "$root/tests/packages/debian.txt"
    run_pytest release packages 3600 tests/packages
}
stage_deep-sim() {
    (verb_sim --seeds 20000)
    (verb_sim --replication --seeds 5000)
}
# Of hot paths, whatever else the machine does.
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
stage_asan-api() { run_pytest asan asan-api 5400 -m "not deep" tests/api && run_pytest asan asan-extreme 1800 -m deep tests/api/test_extreme_requests.py; }
stage_asan-chaos() { run_pytest asan asan-chaos 1800 -m "not deep" tests/chaos/test_chaos.py; }
stage_tsan-build() { QD_KEEP_GOING=1 build_targets tsan all; }
stage_tsan-unit() { run_ctest tsan '^(unit|script|crash)$' 3600; }
stage_tsan-api() { run_pytest tsan tsan-api 7200 -m "not deep" tests/api; }
stage_tsan-chaos() { run_pytest tsan tsan-chaos 1800 -m "not deep" tests/chaos/test_chaos.py; }

# ensure_disk GIB: what is built already counts as free.
ensure_disk() {
    local need=$1 free built=0
    free=$(df --output=avail -k "$root" | tail -n 1)
    [ ! -d "$root/build" ] || built=$(du -sk "$root/build" | cut -f 1)
    local have=$(((free + built) / 1048576))
    [ "$have" -ge "$need" ] ||
        die "the whole test needs $need GiB of disk for $root/build, there are $have (a part of it: ./dev test --only STAGE)"
}

# drop_build STAGE: the build folder of a sanitizer goes when its last stage is done and none of its stages failed.
drop_build() {
    local stage=$1 preset=${1%-chaos}
    [[ "$stage" == [at]san-chaos ]] && ! grep -q "^$preset-.*FAILED" "$rows" || return 0
    rm -rf "$root/build/${preset:?}"
}

# run_stage STAGE: with a line for the table in the file $rows.
run_stage() {
    local stage=$1 started=$SECONDS status word=ok
    say "stage $stage"
    set +e
    (
        set -e
        "stage_$stage"
    )
    status=$?
    set -e
    [ "$status" = 0 ] || word="FAILED (status $status)"
    say "stage $stage: $word after $((SECONDS - started)) s"
    printf '%-12s %6d s  %s\n' "$stage" $((SECONDS - started)) "$word" >>"$rows"
}

# start_group NAME NICENESS STAGE...: runs the stages in the background, with their output in a log.
start_group() {
    local name=$1 niceness=$2 stage
    shift 2
    # Job control gives these stages a process group, and SIGINT its usual meaning, which some tests send.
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
run_side_by_side() {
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

# run_test_stages WHOLE STAGE...: a whole run begins with all test stages and drops what it need not keep. Goes on after a failure, so that one
# run shows every failure.
run_test_stages() {
    local whole=$1 stages=("${@:2}") stage began=$SECONDS rows=$logs/stages.txt failed
    [ "$whole" = 0 ] || ensure_disk "$test_disk_gib"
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
    if [ "$whole" = 1 ]; then
        run_stage server
        run_side_by_side
    fi
    for stage in "${stages[@]}"; do
        [ "$whole" = 0 ] || ! grep -q "^$stage " "$rows" || continue
        run_stage "$stage"
        [ "$whole" = 0 ] || drop_build "$stage"
    done
    for stage in "${stages[@]}"; do
        grep -q "^$stage " "$rows" || printf '%-12s %6d s  FAILED (did not run)\n' "$stage" 0 >>"$rows"
    done
    say "time of each stage"
    cat "$rows"
    failed=$(awk '/FAILED/ { printf "%s ", $1 }' "$rows")
    "$python" "$root/tests/support/count_tests.py" --reports "$reports" --seconds $((SECONDS - began)) \
        --stages ${#stages[@]} --failed-stages "$failed"
}
