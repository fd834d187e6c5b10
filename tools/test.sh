#!/bin/bash
# test.sh [--all | --long] [TARGETS] -- runs tests, tier by tier. ./dev test calls it. The tag of a test
# determines its tier (tests/README.md). A test without such a tag is reported as a failure.
set -euo pipefail

# shellcheck source=tools/lib.sh
source tools/lib.sh

all=0 # 0: only the unit tests without sanitizers, and the tests with the tag `quick`.
long=0
targets=()
for argument in "$@"; do
    case $argument in
    --all) all=1 ;;
    --long) all=1 long=1 ;;
    -*) refuse "test: there is no option $argument; there are --all and --long, then Bazel targets such as //tests/unit/..." ;;
    *) all=1 targets+=("$argument") ;;
    esac
done
whole_tree=0
if ((${#targets[@]} == 0)); then
    whole_tree=1
    targets=("//...")
fi

work=$(mktemp -d)
tidy_pid=
asan_pid=
clean_up() {
    [[ -z $tidy_pid ]] || kill -- "-$tidy_pid" 2>/dev/null || true
    [[ -z $asan_pid ]] || kill "$asan_pid" 2>/dev/null || true
    rm -rf "$work"
}
trap clean_up EXIT

passed=0
failed=0
failures=() # "TIER: name". Printed at the end.
skips=()    # "name: reason".
: >"$work/times" # Seconds, tier and label of each target that has run.

unit_tags=(unit golden property)
# Builds get the same commit as `bazel test` (.bazelrc). Otherwise each tier would link the programs twice.
bazel_flags=(--noshow_progress --jobs="$(nproc)" --workspace_status_command='tools/commit.sh --for-tests')
if ((long)); then
    bazel_flags+=(--test_timeout=3600 --test_env=TORC_FUZZ_INPUTS=100000000 --test_env=TORC_FUZZ_MS=60000
        --test_env=TORC_DIFFER_COMMANDS=2000000 --test_env=TORC_TEST_LONG=1)
fi
# Builds with sanitizers may run beside tests, so they get only idle time. Bazel gives each compiler a session of its own.
sanitizer_flags=(--symlink_prefix=/ --copt=-wrapper --copt="$PWD/tools/idle.sh" --linkopt=-wrapper --linkopt="$PWD/tools/idle.sh")
output_base=$(bazel info output_base 2>/dev/null) || fail "bazel does not start: $(bazel info 2>&1 | tail -5)"

# in_base NAME COMMAND... -- runs Bazel with an output base for this configuration. `plain` is the
# ordinary one. So a change of the configuration does not rebuild everything.
in_base() {
    local base=$1 command=$2
    shift 2
    if [[ $base == plain ]]; then
        bazel "$command" "$@"
    elif [[ $command == shutdown ]]; then
        bazel --output_base="$output_base-$base" shutdown
    else
        bazel --output_base="$output_base-$base" "$command" --config="$base" "${sanitizer_flags[@]}" "$@"
    fi
}

minutes() {
    awk -v seconds="$1" 'BEGIN { printf "%.1f min", seconds / 60 }'
}

# tests_with EXPRESSION -- prints the labels that a query finds. Ignores packages that do not load,
# because the build reports them.
tests_with() {
    bazel query --keep_going --noshow_progress "$1" 2>/dev/null || true
}

tagged() { # tagged TAG -- prints a query for the tests in $all that have the tag.
    echo "attr(tags, '[\\[ ]$1[,\\]]', \$all)"
}

# labels_of BASE TAG... -- prints the labels of tests with one of the tags. Without --long it omits long
# tests, and with sanitizers also slow ones. A test with the tag `quick` or `exclusive` is only in that tier.
labels_of() {
    local base=$1 expression="" tag
    shift
    for tag in "$@"; do
        expression+="${expression:+ + }$(tagged "$tag")"
    done
    expression="($expression)"
    ((long)) || expression+=" - $(tagged long)"
    ((long)) || [[ $base == plain ]] || expression+=" - $(tagged slow)"
    [[ " $* " == *" quick "* ]] || expression+=" - $(tagged quick)"
    [[ $1 == quick || $1 == exclusive ]] || expression+=" - $(tagged exclusive)"
    tests_with "let all = tests(${targets[*]/%/ +} set()) in $expression"
}

fail_one() { # fail_one TIER NAME -- counts one failure.
    failed=$((failed + 1))
    failures+=("$1: $2")
}

# read_logs LOG... -- notes for each log why its test was skipped, whether it leaks, and Criterion's last counts.
# One grep reads all logs, because a process for each of several hundred targets would take many seconds.
declare -A skip_reasons leaks case_counts
read_logs() {
    local log line
    skip_reasons=() leaks=() case_counts=()
    while IFS= read -rd '' log && IFS= read -r line; do
        if [[ $line =~ Synthesis:\ Tested:\ ([0-9]+)\ \|\ Passing:\ ([0-9]+) ]]; then
            case_counts[$log]="${BASH_REMATCH[1]} ${BASH_REMATCH[2]}"
        elif [[ $line == 'SKIPPED: '* ]]; then
            skip_reasons[$log]=${skip_reasons[$log]-${line#SKIPPED: }}
        elif [[ $line == *'ERROR: LeakSanitizer'* ]]; then
            leaks[$log]=1
        fi
    done < <(grep -asHZE '^SKIPPED: |ERROR: LeakSanitizer|Synthesis: Tested: ' "$@")
}

# count_target TIER LABEL STATE LOG -- counts the Criterion tests in the log of a finished target, after
# read_logs. A target without Criterion tests counts as one.
count_target() {
    local tier=$1 label=$2 state=$3 log=$4 cases
    case $state in
    PASSED | FAILED | FLAKY | TIMEOUT) ;;
    *) log=/dev/null ;; # The test did not run, so the log is from an earlier run.
    esac
    if [[ $state == PASSED && -n ${skip_reasons[$log]+set} ]]; then
        skips+=("$label: ${skip_reasons[$log]}")
        return
    fi
    # Criterion has counted a test as passed before the sanitizer looks for leaks.
    if [[ $state == PASSED && -n ${leaks[$log]-} ]]; then
        grep -aA12 'ERROR: LeakSanitizer' "$log"
        fail_one "$tier" "$label leaks memory"
    fi
    cases=${case_counts[$log]-}
    if [[ -n $cases ]]; then
        local tested passing
        read -r tested passing <<<"$cases"
        passed=$((passed + passing))
        failed=$((failed + tested - passing))
        if ((passing < tested)); then
            failures+=("$tier: $label ($((tested - passing)) of $tested)")
            return
        elif ((tested == 0)); then
            fail_one "$tier" "$label has no tests in it"
            return
        elif [[ $state == PASSED ]]; then
            return
        fi
    elif [[ $state == PASSED ]]; then
        passed=$((passed + 1))
        return
    fi
    fail_one "$tier" "$label ($state)"
}

# run_tier NAME BASE JOBS TAG... -- builds, runs and counts the tests that have one of the tags.
run_tier() {
    local tier=$1 base=$2 jobs=$3 started=$SECONDS labels status=0
    local passed_before=$passed failed_before=$failed skipped_before=${#skips[@]}
    shift 3
    labels=$(labels_of "$base" "$@")
    [[ -n $labels ]] || return 0
    printf '%s\n' "$labels" >"$work/labels"
    # Build everything first, because a compiler that runs beside a test could make it miss a deadline.
    # run_build has already shown the errors of the plain configuration.
    if ! in_base "$base" build "${bazel_flags[@]}" --keep_going --ui_event_filters=-info \
        --target_pattern_file="$work/labels" >"$work/said" 2>&1 && [[ $base != plain ]]; then
        cat "$work/said"
    fi
    local built=$((SECONDS - started))
    in_base "$base" test "${bazel_flags[@]}" --keep_going \
        --jobs="$jobs" --local_test_jobs="$jobs" --target_pattern_file="$work/labels" >"$work/said" 2>&1 </dev/null || status=$?
    # Print the output of failed tests, without Bazel's own messages.
    sed -n '/^=* Test output for/,/^=\{80\}$/p' "$work/said"

    sed -nE "s/^(\/\/[^ ]+) +[A-Z][A-Z ]* in ([0-9.]+)s$/\2 $tier \1/p" "$work/said" >>"$work/times"

    local logs paths path label state counted=0 wanted
    wanted=$(wc -l <"$work/labels")
    logs=$(in_base "$base" info bazel-testlogs 2>/dev/null)
    mapfile -t paths < <(tr : / <"$work/labels")
    paths=("${paths[@]/#\//"$logs"}")
    read_logs "${paths[@]/%//test.log}"
    while read -r label state; do
        counted=$((counted + 1))
        path=${label/:/\/}
        count_target "$tier" "$label" "$state" "$logs${path#/}/test.log"
    done < <(sed -nE 's/^(\/\/[^ ]+) +(\(cached\) )?(PASSED|FAILED TO BUILD|FAILED|FLAKY|TIMEOUT|NO STATUS|INCOMPLETE).*/\1 \3/p' "$work/said")
    if ((counted != wanted || (status != 0 && failed == failed_before))); then
        cat "$work/said"
        fail_one "$tier" "bazel ended with status $status and reported $counted of $wanted tests"
    fi
    printf '%-10s %5d passed %5d failed %5d skipped   %s, %s of it building\n' "$tier" \
        $((passed - passed_before)) $((failed - failed_before)) $((${#skips[@]} - skipped_before)) \
        "$(minutes $((SECONDS - started)))" "$(minutes "$built")"
}

# Starts the checks of the house rules, and with --all also the tests of the tools. They use one
# processor, and Bazel begins with one too, so they run beside the build. Each leaves its output in a file.
start_checks() {
    mkdir "$work/checks"
    {
        tools/check.py >"$work/checks/rules" 2>&1 || true
        for script in tests/tools/*_test.py; do
            ((all)) || break
            "$script" >"$work/checks/${script##*/}" 2>&1 || touch "$work/checks/${script##*/}.failed"
        done
    } </dev/null &
}

count_checks() {
    local started=$SECONDS passed_before=$passed failed_before=$failed word rule script said
    wait
    grep -v '^PASSED' "$work/checks/rules" || true
    while read -r word rule; do
        case $word in
        PASSED) passed=$((passed + 1)) ;;
        FAILED) fail_one checks "$rule" ;;
        esac
    done <"$work/checks/rules"
    ((passed > passed_before)) || fail_one checks "tools/check.py did not run"
    for script in tests/tools/*_test.py; do
        ((all)) || break
        said=$work/checks/${script##*/}
        if [[ -e $said.failed ]]; then
            cat "$said"
            fail_one checks "$script"
        else
            passed=$((passed + $(sed -n 's/^Ran \([0-9]*\) tests.*/\1/p' "$said")))
        fi
    done
    printf '%-10s %5d passed %5d failed %5d skipped   %s after the build\n' checks $((passed - passed_before)) \
        $((failed - failed_before)) "${#skips[@]}" "$(minutes $((SECONDS - started)))"
}

# Builds what the tiers need without sanitizers, and reports tests that are in no tier.
run_build() {
    local started=$SECONDS failed_before=$failed stray
    if ((all)); then
        printf '%s\n' "${targets[@]}"
    else
        labels_of plain "${unit_tags[@]}" purity quick
    fi >"$work/labels"
    # The fuzz targets run only with sanitizers, and are compiled then.
    if ! bazel build "${bazel_flags[@]}" --keep_going --ui_event_filters=-info --build_tag_filters=-fuzz_replay \
        --target_pattern_file="$work/labels"; then
        fail_one build "${targets[*]}"
    fi
    stray=$(tests_with "let all = tests(${targets[*]/%/ +} set()) in \$all - $(
        tagged '(unit|golden|property|purity|fuzz_replay|harness|process)'
    )")
    [[ -z $stray ]] || fail_one build "tests without the tag of a tier: ${stray//$'\n'/ }"
    printf '%-10s %5s        %5d failed                 %s\n' build "" $((failed - failed_before)) \
        "$(minutes $((SECONDS - started)))"
}

# Starts the quick checks of clang-tidy. They have no deadline, so they get only the time that the tiers leave idle.
start_tidy() {
    local options=(--recent)
    ((long == 0)) || options=()
    setsid tools/idle.sh tools/tidy.py "${options[@]}" >"$work/tidy" 2>&1 </dev/null &
    tidy_pid=$!
}

# Starts the build with sanitizers, which also gets only idle time.
# run_tier reports the errors of this build, because it builds again what has failed.
start_asan_build() {
    labels_of asan "${unit_tags[@]}" fuzz_replay >"$work/asan_labels"
    bazel --output_base="$output_base-asan" build --config=asan "${sanitizer_flags[@]}" "${bazel_flags[@]}" \
        --keep_going --target_pattern_file="$work/asan_labels" >/dev/null 2>&1 </dev/null &
    asan_pid=$!
}

finish_asan_build() {
    local started=$SECONDS
    wait "$asan_pid" || true
    asan_pid=
    printf 'build-asan                                           %s after the tests\n' "$(minutes $((SECONDS - started)))"
}

count_tidy() {
    local started=$SECONDS
    if wait "$tidy_pid"; then
        passed=$((passed + 1))
    else
        cat "$work/tidy"
        fail_one checks clang-tidy
    fi
    tidy_pid=
    printf 'clang-tidy                                           %s after the tests\n' "$(minutes $((SECONDS - started)))"
}

# Results that Bazel took from its cache are left out, because they cost no time.
print_slowest() {
    [[ -s $work/times ]] || return 0
    printf '\nThe slowest targets:\n'
    LC_ALL=C sort -rn "$work/times" | LC_ALL=C awk 'NR <= 10 { printf "%6.0f s  %-10s %s\n", $1, $2, $3 }'
}

both=$(nproc)
((whole_tree == 0)) || start_checks
run_build
((whole_tree == 0)) || count_checks
if ((all && whole_tree)); then
    start_tidy
    start_asan_build
fi
# Many unit tests wait for a mock or a clock, so run more of them at once than there are processors.
run_tier unit plain $((3 * both)) "${unit_tags[@]}" purity
run_tier quick plain "$both" quick
if ((all)); then
    # Tests that run alone leave the processors nearly idle. They come first, so that the build with sanitizers gets
    # that time, and does not slow down the later tiers.
    run_tier alone plain 1 exclusive
    run_tier harness plain "$both" harness
    run_tier process plain 6 process # They often wait. With more at once on two processors, some miss deadlines.
    ((whole_tree == 0)) || count_tidy
    ((whole_tree == 0)) || finish_asan_build
    run_tier unit-asan asan $((3 * both)) "${unit_tags[@]}"
    run_tier fuzz asan "$both" fuzz_replay
    in_base asan shutdown >/dev/null 2>&1 || true
    ((long == 0)) || run_tier threads tsan "$both" tsan
    ((long == 0)) || in_base tsan shutdown >/dev/null 2>&1 || true
else
    echo "These were the quick tests. ./dev test --all adds sanitizers, clang-tidy, more seeds and more processes."
fi

print_slowest
if ((${#failures[@]} > 0)); then
    echo
    printf 'FAILED   %s\n' "${failures[@]}"
fi
if ((${#skips[@]} > 0)); then
    echo
    printf 'SKIPPED  %s\n' "${skips[@]}"
fi
((passed + failed > 0)) || fail_one test "no test matches ${targets[*]}"
echo
echo "total: $(minutes $SECONDS)"
if ((${#skips[@]} > 0)); then
    echo "$passed passed, $failed failed, ${#skips[@]} skipped"
else
    echo "$passed passed, $failed failed"
fi
((failed == 0))
