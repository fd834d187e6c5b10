#!/bin/bash
# test.sh [--all | --ci | --long [--resume]] [--stalls] [TARGETS] -- runs tests, tier by tier. ./dev test calls it. The tag of a test
# determines its tier (tests/README.md). A test without such a tag is reported as a failure.
set -euo pipefail

# shellcheck source=tools/lib.sh
source tools/lib.sh

all=0 # 0: only the unit tests without sanitizers and repetitions, and the tests with the tag `quick`.
ci=0
long=0
resume=0
stalls=0
targets=()
for argument in "$@"; do
    case $argument in
    --all) all=1 ;;
    --ci) all=1 ci=1 ;;
    --long) all=1 long=1 ;;
    --resume) resume=1 ;;
    --stalls) all=1 stalls=1 ;;
    -*) refuse "test: there is no option $argument; there are --all, --ci, --long, --resume and --stalls, then Bazel targets such as //tests/unit/..." ;;
    *) targets+=("$argument") ;;
    esac
done
((long || !resume)) || refuse "test: only a long run can be resumed: ./dev test --long --resume"
whole_tree=0
if ((${#targets[@]} == 0)); then
    whole_tree=1
    targets=("//...")
fi
# Named targets run in whichever tier they are. Only --all installs the programs of other tests, and adds the sanitizers.
every_tier=$((all || !whole_tree))

if ((long || (all && !whole_tree))); then
    install_for_all_tests
else
    install_for_quick_tests
    ((all == 0)) || install_packages valgrind # The build needs its header. start_checks installs the rest.
fi
((long == 0)) || install_for_long_tests

work=$(mktemp -d)
tidy_pid=
asan_pid=
idle_mark=
slots=
clean_up() {
    [[ -z $tidy_pid ]] || kill -- "-$tidy_pid" 2>/dev/null || true
    [[ -z $asan_pid ]] || kill "$asan_pid" 2>/dev/null || true
    rm -rf "$work" "$idle_mark" "$slots"
}
trap clean_up EXIT
# Bazel catches Ctrl-C and exits in the ordinary way, after which the shell would continue with the next tier.
interrupted() {
    ((long == 0)) || say "interrupted; the same command with --resume runs the rest"
    exit 130
}
trap interrupted INT

passed=0
failed=0
failures=() # "TIER: name". Printed at the end.
skips=()    # "name: reason".
: >"$work/times" # Seconds, tier and label of each target that has run.
: >"$work/ends" # The last lines of the logs of a few failed tests.
: >"$work/commits" # The commit of each result that was counted.
results=$work/results # tools/results.py describes its lines. The last line about a target counts.
((long == 0)) || results=.long-results

unit_tags=(unit golden property)
# Bazel's own PATH for tests begins with /bin, where Debian has older versions of these programs. Of the user's PATH, tests
# get only their folders, since another python3 would lack Debian's modules.
test_path=
while read -rd: folder; do
    [[ ! -x $folder/gcc && ! -x $folder/node && ! -x $folder/cmake ]] || test_path+=$folder:
done <<<"$PATH:"
path_flag=--test_env=PATH=$test_path/bin:/usr/bin:/usr/local/bin
# Builds get the same commit as `bazel test` (.bazelrc). Otherwise each tier would link the programs twice.
bazel_flags=(--noshow_progress --jobs="$(nproc)" --workspace_status_command='tools/commit.sh --for-tests' "$path_flag")
if ((long)); then
    bazel_flags+=(--test_timeout=7200 --test_env=TORC_FUZZ_INPUTS=100000000 --test_env=TORC_FUZZ_MS=60000
        --test_env=TORC_DIFFER_COMMANDS=2000000 --test_env=TORC_TEST_LONG=1)
    servers=
    for server in "$(later_server redis8)" "$(later_server valkey9)"; do
        [[ ! -x $server ]] || servers+=${servers:+:}$PWD/$server
    done
    bazel_flags+=(--test_env=TORC_REDIS_SERVERS="${TORC_REDIS_SERVERS:-$servers}")
fi
# Bazel caches a skipped test as passed, and would not repeat it once the missing program is installed.
((resume == 0 && all == every_tier)) || bazel_flags+=(--nocache_test_results)
# Builds with sanitizers may run beside tests, so they get only idle time. Bazel gives each compiler a session of its own.
sanitizer_flags=(--symlink_prefix=/ --copt=-wrapper --copt="$PWD/tools/idle.sh" --linkopt=-wrapper --linkopt="$PWD/tools/idle.sh")
output_base=$(tools/bazel info output_base 2>/dev/null) || fail "bazel does not start: $(tools/bazel info 2>&1 | tail -5)"
# These checks of UBSan, and ASan's inline code, take half of the compiler's time. ASan and the CPU still catch null pointers
# and overruns. lib/ decodes most bytes from outside, and so keeps all checks. The plain build has judged the warnings.
lighter=-fno-sanitize=null,-fno-sanitize=alignment,-fno-sanitize=pointer-overflow,-fno-sanitize=object-size
((long)) || sanitizer_flags+=(
    --per_file_copt="^(admin|paxos|ring|router|shard)/@--param=asan-instrumentation-with-call-threshold=0,$lighter,-w")
((long)) || sanitizer_flags+=(--test_env=TORC_FUZZ_MS=1000)
# Tests with sanitizers get only idle time while this file exists. The option stays the same, so that Bazel keeps their results.
idle_mark=$output_base-idle
sanitizer_flags+=(--run_under="$PWD/tools/idle.sh --if $idle_mark")
slots=$output_base-slots # For tools/share.sh. Its path stays the same too.
excluded_tag=            # A tier may set these two.
tier_flags=()

# in_base NAME COMMAND... -- runs Bazel with an output base for this configuration. `plain` is the
# ordinary one. So a change of the configuration does not rebuild everything.
in_base() {
    local base=$1 command=$2
    shift 2
    if [[ $base == plain ]]; then
        tools/bazel "$command" "$@"
    elif [[ $command == shutdown ]]; then
        tools/bazel --output_base="$output_base-$base" shutdown
    else
        tools/bazel --output_base="$output_base-$base" "$command" --config="$base" "${sanitizer_flags[@]}" "$@"
    fi
}

minutes() {
    awk -v seconds="$1" 'BEGIN { printf "%.1f min", seconds / 60 }'
}

# tests_with EXPRESSION -- prints the labels that a query finds. Ignores packages that do not load,
# because the build reports them.
tests_with() {
    tools/bazel query --keep_going --noshow_progress "$1" 2>/dev/null || true
}

tagged() { # tagged TAG -- prints a query for the tests in $all that have the tag.
    echo "attr(tags, '[\\[ ]$1[,\\]]', \$all)"
}

# Prints the labels of the tests that need no sanitizers, because their subjects have not changed since the commit that
# tools/tidy.py knows to have passed. Prints none if the clone lacks that commit.
unchanged_suites() {
    local passed_commit folder
    passed_commit=$(sed -n 's/^PASSED_COMMIT = "\(.*\)"$/\1/p' tools/tidy.py)
    { git diff --name-only "$passed_commit" -- && git ls-files --others --exclude-standard; } >"$work/changed" 2>/dev/null ||
        return 0
    # tests/unit/PATH/x_test.c tests PATH/x.c and PATH/x.h.
    tests_with "let all = tests(//...) in ($(tagged if_changed))" | awk '
        FILENAME == ARGV[1] { sub(/^tests\/unit\//, ""); sub(/(_test|_int)?\.[ch]$/, ""); changed[$0]; next }
        { module = $0; sub(/:/, "/", module); sub(/^\/\/tests\/unit\//, "", module); sub(/_test$/, "", module) }
        /^\/\/tests\/unit\// && !(module in changed)' "$work/changed" -
    # The other tests of a top folder need all of that folder built, and any change in it or in lib/ can affect them.
    for folder in admin paxos ring router shard; do
        grep -qE "^(tests/(unit|golden|fuzz)/)?($folder|lib)/" "$work/changed" ||
            tests_with "let all = tests(//...) in \$all" | grep -E "^//tests/[a-z]+/${folder}[/:]" || true
    done
}

# labels_of BASE TAG... -- prints the labels of tests with one of the tags. Only --all and --long have repetitions.
# Without --long it omits long tests, and with sanitizers also slow ones, repetitions and unchanged suites.
# A test with the tag `quick` or `exclusive` is only in that tier.
labels_of() {
    local base=$1 expression="" tag
    shift
    for tag in "$@"; do
        expression+="${expression:+ + }$(tagged "$tag")"
    done
    expression="($expression)"
    ((every_tier && !ci)) || expression+=" - $(tagged repetitions)"
    ((long)) || expression+=" - $(tagged long)"
    ((long)) || [[ $base == plain ]] || expression+=" - $(tagged slow) - $(tagged repetitions)"
    [[ " $* " == *" quick "* ]] || expression+=" - $(tagged quick)"
    [[ -z $excluded_tag ]] || expression+=" - $(tagged "$excluded_tag")"
    [[ $1 == quick || $1 == exclusive ]] || expression+=" - $(tagged exclusive)"
    { ((long || !whole_tree)) || [[ $base == plain ]] || unchanged_suites; } >"$work/omitted"
    tests_with "let all = tests(${targets[*]/%/ +} set()) in $expression" | { grep -vxFf "$work/omitted" || true; }
}

# A reader of CI often sees only the end of the output, so the summary repeats how a failed test has ended.
note_end_of() { # note_end_of BASE LABEL
    local folder
    folder=$(in_base "$1" info bazel-testlogs 2>/dev/null)${2#/}
    folder=${folder/://}
    [[ -f $folder/test.log ]] || return 0
    echo "$2 $(grep -aos -m1 'exited with error code [0-9]*' "$folder/test.xml" || echo has failed). Its log ends:"
    grep -av '^\s*$' "$folder/test.log" | tail -n 8 | cut -c 1-200 | sed 's/^/    /' || true
}

fail_one() { # fail_one TIER NAME -- counts one failure.
    failed=$((failed + 1))
    failures+=("$1: $2")
}

this_commit() {
    local commit
    commit=$(git rev-parse --short=8 HEAD 2>/dev/null) || commit=unknown
    [[ -z $(git --no-optional-locks status --porcelain 2>/dev/null) ]] || commit+=+changes
    echo "$commit"
}

# Drops the earlier results that this run must not count: without --resume, all results of its targets. They go now,
# so that a later --resume does not take them for results of this run. Also drops a line that a crash has cut off.
open_results() {
    ((resume || !whole_tree)) || : >"$results"
    touch "$results"
    [[ -s $results ]] || return 0
    { ((resume)) || tests_with "let all = tests(${targets[*]/%/ +} set()) in \$all"; } >"$work/dropped"
    awk -F '\t' 'FILENAME == ARGV[1] { dropped[$0]; next } NF == 8 && !($2 in dropped)' \
        "$work/dropped" "$results" >"$results.new"
    sync "$results.new"
    mv "$results.new" "$results"
}

# not_passed TIER -- reads labels, and prints those that the tier still has to run.
not_passed() {
    awk -F '\t' -v tier="$1" 'FILENAME == ARGV[1] { if ($1 == tier) outcome[$2] = $4; next }
        NF && outcome[$0] != "passed"' "$results" -
}

# count_results TIER OLD_LINES -- reads labels, and counts their results. The file had OLD_LINES before the tier began.
# An old line counts only if it is a pass, because the tier has tried all other targets again.
count_results() {
    local tier=$1 label commit outcome good bad seconds reason
    while IFS=$'\t' read -r _ label commit outcome good bad seconds reason; do
        passed=$((passed + good))
        failed=$((failed + bad))
        [[ $outcome != failed ]] || failures+=("$tier: $label ($reason)")
        [[ $outcome != skipped ]] || skips+=("$label: $reason")
        [[ $seconds != [0-9]* ]] || echo "$seconds $tier $label" >>"$work/times"
        [[ $commit == - ]] || echo "$commit" >>"$work/commits"
    done < <(awk -F '\t' -v OFS='\t' -v tier="$tier" -v old="$2" '
        FILENAME == ARGV[1] { if ($1 == tier) line[$2] = FNR > old || $4 == "passed" ? $0 : ""; next }
        line[$0] != "" { print line[$0]; next }
        { print tier, $0, "-", "failed", 0, 1, "-", "did not build or did not run" }' "$results" -)
}

# test_labels TIER BASE JOBS -- runs the tests in $work/labels, and records each result at once.
test_labels() {
    local tier=$1 base=$2 jobs=$3 options stalling=()
    options=(--tier="$tier" --commit="$(this_commit)" --events="$work/events"
        --logs="$(in_base "$base" info bazel-testlogs 2>/dev/null)")
    ((long == 0)) || options+=(--long="$(wc -l <"$work/labels")")
    ((stalls == 0)) || [[ $tier != process ]] || stalling=(--run_under="$PWD/tools/stall.py" --nocache_test_results)
    : >"$work/events"
    in_base "$base" test "${bazel_flags[@]}" "${stalling[@]}" "${tier_flags[@]}" --keep_going \
        --jobs="$jobs" --local_test_jobs="$jobs" \
        --build_event_json_file="$work/events" --target_pattern_file="$work/labels" 2>&1 </dev/null |
        tee -i "$work/said" | tools/results.py "${options[@]}" "$results"
}

# run_tier NAME BASE JOBS TAG... -- builds, runs and counts the tests that have one of the tags.
run_tier() {
    local tier=$1 base=$2 jobs=$3 started=$SECONDS label labels wanted old_lines status=0 built=0
    local passed_before=$passed failed_before=$failed skipped_before=${#skips[@]}
    shift 3
    labels=$(labels_of "$base" "$@")
    [[ -n $labels ]] || return 0
    not_passed "$tier" <<<"$labels" >"$work/labels"
    wanted=$(wc -l <"$work/labels")
    old_lines=$(wc -l <"$results")
    ((long == 0)) || echo "  $tier: $wanted of $(wc -l <<<"$labels") targets to run"
    if ((wanted > 0)); then
        # Build everything first, because a compiler that runs beside a test could make it miss a deadline.
        # run_build has already shown the errors of the plain configuration.
        if ! in_base "$base" build "${bazel_flags[@]}" --keep_going --ui_event_filters=-info \
            --target_pattern_file="$work/labels" >"$work/said" 2>&1 && [[ $base != plain ]]; then
            cat "$work/said"
        fi
        built=$((SECONDS - started))
        test_labels "$tier" "$base" "$jobs" || status=$?
        if (($(wc -l <"$results") - old_lines < wanted)); then
            cat "$work/said"
        else # Print the output of failed tests, without Bazel's own messages.
            sed -n '/^=* Test output for/,/^=\{80\}$/p' "$work/said"
        fi
    fi
    count_results "$tier" "$old_lines" <<<"$labels"
    while read -r label; do
        note_end_of "$base" "$label" >>"$work/ends" </dev/null
    done < <(awk -F '\t' -v old="$old_lines" 'NR > old && $4 == "failed" && ++shown <= 3 { print $2 }' "$results")
    if ((status != 0 && failed == failed_before)); then
        cat "$work/said"
        fail_one "$tier" "bazel exited with status $status although no test failed"
    fi
    printf '%-10s %5d passed %5d failed %5d skipped   %s, %s of it building\n' "$tier" \
        $((passed - passed_before)) $((failed - failed_before)) $((${#skips[@]} - skipped_before)) \
        "$(minutes $((SECONDS - started)))" "$(minutes "$built")"
}

# Installs the programs that only tests need, and then runs the checks of the house rules and the tests of the tools. Each
# of these uses one processor, so they run beside the build. Each check leaves its output in a file.
start_checks() {
    mkdir "$work/checks"
    {
        ((long)) || install_for_all_tests
        tools/check.py >"$work/checks/rules" 2>&1 &
        for script in tests/rules/tools/*_test.py; do
            "$script" >"$work/checks/${script##*/}" 2>&1 || touch "$work/checks/${script##*/}.failed"
        done
        wait
    } </dev/null &
    checks_pid=$!
}

count_checks() {
    local started=$SECONDS passed_before=$passed failed_before=$failed word rule script said
    wait "$checks_pid" || exit 1 # The installation has said why it failed.
    grep -v '^PASSED' "$work/checks/rules" || true
    while read -r word rule; do
        case $word in
        PASSED) passed=$((passed + 1)) ;;
        FAILED) fail_one checks "$rule" ;;
        esac
    done <"$work/checks/rules"
    ((passed > passed_before)) || fail_one checks "tools/check.py did not run"
    for script in tests/rules/tools/*_test.py; do
        said=$work/checks/${script##*/}
        if [[ -e $said.failed ]]; then
            cat "$said"
            fail_one checks "$script"
        else
            passed=$((passed + $(sed -n 's/^Ran \([0-9]*\) test.*/\1/p' "$said")))
        fi
    done
    printf '%-10s %5d passed %5d failed %5d skipped   %s after the build\n' checks $((passed - passed_before)) \
        $((failed - failed_before)) "${#skips[@]}" "$(minutes $((SECONDS - started)))"
}

# Builds what the tiers need without sanitizers, and reports tests that are in no tier.
run_build() {
    local started=$SECONDS failed_before=$failed stray unused=-fuzz_replay
    if ((every_tier)); then
        printf '%s\n' "${targets[@]}"
    else
        labels_of plain "${unit_tags[@]}" purity quick
    fi >"$work/labels"
    # The fuzz targets run only with sanitizers, and are compiled then.
    ((long)) || unused+=,-long
    if ! tools/bazel build "${bazel_flags[@]}" --keep_going --ui_event_filters=-info --build_tag_filters="$unused" \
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
    local options=(--recent "$path_flag")
    ((long == 0)) || options=()
    [[ -n $(not_passed checks <<<clang-tidy) ]] || return 0
    # The job records its own result, because the tiers beside it may take hours longer.
    # shellcheck disable=SC2016
    setsid tools/idle.sh bash -c 'tools/tidy.py "${@:3}" &&
        printf "checks\tclang-tidy\t%s\tpassed\t1\t0\t-\t-\n" "$1" >>"$2"' \
        tidy "$(this_commit)" "$results" "${options[@]}" >"$work/tidy" 2>&1 </dev/null &
    tidy_pid=$!
}

# Starts the build with sanitizers, which also gets only idle time.
# The suites of cores wait for nothing, so they run in that time too, and their tier finds the passes in Bazel's cache.
# run_tier reports the errors, because it builds and runs again what has failed.
start_asan_build() {
    local command=(test --test_tag_filters=cores)
    ((long == 0)) || command=(build) # A long run records each result when it arrives.
    : >"$idle_mark"
    labels_of asan "${unit_tags[@]}" | not_passed unit-asan >"$work/asan_labels"
    labels_of asan fuzz_replay | not_passed fuzz >>"$work/asan_labels"
    tools/bazel --output_base="$output_base-asan" "${command[@]}" --config=asan "${sanitizer_flags[@]}" "${bazel_flags[@]}" \
        --keep_going --target_pattern_file="$work/asan_labels" >/dev/null 2>&1 </dev/null &
    asan_pid=$!
}

finish_asan_build() {
    local started=$SECONDS
    wait "$asan_pid" || true
    asan_pid=
    rm -f "$idle_mark"
    printf 'build-asan                                           %s after the tests\n' "$(minutes $((SECONDS - started)))"
}

count_tidy() {
    local started=$SECONDS
    if [[ -z $tidy_pid ]] || wait "$tidy_pid"; then
        count_results checks 0 <<<clang-tidy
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

# A pass at an earlier commit proves nothing about this one, so the summary says where the results come from.
print_commits() {
    printf '\nThe tree is at %s. The results are from:\n' "$(this_commit)"
    sort "$work/commits" | uniq -c | sort -rn | awk '{ printf "%6d %s at %s\n", $1, $1 == 1 ? "target" : "targets", $2 }'
}

# Someone who names a target expects it to run, so the summary lists the targets that did not.
print_long_targets() {
    local labels
    labels=$(tests_with "let all = tests(${targets[*]/%/ +} set()) in $(tagged long)")
    [[ -z $labels ]] || printf '\nThese tests run only with --long:\n  %s\n' "${labels//$'\n'/$'\n'  }"
}

# Process tests leave much of the CPUs idle. Harness tests without the tag `timed` have no deadline, so they take that time.
run_processes_beside_harness() {
    local excluded_tag=timed
    local tier_flags=(--run_under="$PWD/tools/share.sh $slots $process_jobs" --test_timeout=1800)
    mkdir -p "$slots"
    labels_of plain harness >"$slots/idle"
    run_tier process plain $((process_jobs + both)) process harness
}

both=$(nproc)
process_jobs=6 # They often wait. With more at once on two processors, some miss deadlines.
open_results
((!all || !whole_tree)) || start_checks
run_build
if ((all && whole_tree)); then
    count_checks
    start_tidy
    start_asan_build
fi
# Many tests wait for a mock, a clock or a cluster, so run more of them at once than there are processors.
run_tier unit plain $((3 * both)) "${unit_tags[@]}" purity
run_tier quick plain $((2 * both)) quick
if ((every_tier)); then
    # Tests that run alone leave the processors nearly idle. They come first, so that the build with sanitizers gets
    # that time, and does not slow down the later tiers.
    run_tier alone plain 1 exclusive
    if ((long || stalls || !whole_tree)); then
        run_tier harness plain "$both" harness
        run_tier process plain "$process_jobs" process
    else
        run_tier harness plain "$both" timed
        run_processes_beside_harness
    fi
    ((whole_tree == 0)) || count_tidy
    ((whole_tree == 0)) || finish_asan_build
    ((all == 0)) || run_tier unit-asan asan $((3 * both)) "${unit_tags[@]}"
    run_tier fuzz asan "$both" fuzz_replay
    [[ ! -d $output_base-asan/server ]] || in_base asan shutdown >/dev/null 2>&1 || true
    ((long == 0)) || run_tier threads tsan "$both" tsan
    ((long == 0)) || in_base tsan shutdown >/dev/null 2>&1 || true
else
    echo "These were the quick tests. ./dev test --all adds the house rules, linters, sanitizers, more seeds and more processes."
fi

print_slowest
((long == 0)) || print_commits
((long || whole_tree)) || print_long_targets
((passed + failed > 0)) || fail_one test "no test of ${targets[*]} has run"
if ((${#failures[@]} > 0)); then
    echo
    printf 'FAILED   %s\n' "${failures[@]}"
    cat "$work/ends"
fi
if ((${#skips[@]} > 0)); then
    echo
    printf 'SKIPPED  %s\n' "${skips[@]}"
    ((all)) || echo "./dev deps installs the programs that the tests need."
fi
echo
known=$(grep -s '^[^#]' tests/sim/known_failures.txt | sed 's/^/  /' || true)
echo "known failures of the simulator:${known:+$'\n'}${known:- none}"
echo "total: $(minutes $SECONDS)$( ((resume == 0)) || echo " since the run was resumed")"
if ((${#skips[@]} > 0)); then
    echo "$passed passed, $failed failed, ${#skips[@]} skipped"
else
    echo "$passed passed, $failed failed"
fi
((failed == 0))
