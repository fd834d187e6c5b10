# unit.tcl PORT FILE [PATTERN...] -- runs one file of Redis's test suite in external mode, from the root
# of Redis's source. Tests whose names match a PATTERN are not run. Prints a line for each test:
#
#     passed|failed|skipped <TAB> name <TAB> detail
#
# TORC_ADMIN and TORC_DIR in the environment name torc-admin and the cluster's directory.
#
# The tests and their helpers are Redis's own. This file replaces the part that hands out the tests,
# because that part does not name the tests of a skipped block, and lets one failure spoil later tests.

set ::skipped_names [lassign $argv router_port unit_file]

# These tests start, stop or replicate servers, read their files, or need gigabytes.
set ::skipped_tags {external:skip needs:repl large-memory}
# The tests of users want a server of their own only for its users. load_users gives them that.
set ::has_users [regexp {/(auth|acl|acl-v2)$} $unit_file]
# The tests of shard channels have that tag too, but only two of them need a second server.
if {$::has_users || [string match */pubsubshard $unit_file]} {set ::skipped_tags {needs:repl large-memory}}
# These tests have such a tag from their block, and do not need it.
set ::included_names {{Test * availability *} {Redis.*repl*} {PRNG is seeded randomly *} {BITFIELD_RO *}
    {*XREADGROUP: swapped DB*}}

# Load test_helper.tcl without its last statement, which starts the suite.
set argv [list --host 127.0.0.1 --port $router_port --durable --ignore-encoding --ignore-digest]
set helper [read [open tests/test_helper.tcl]]
eval [string range $helper 0 [string last "\nif \{\$::client\}" $helper]]

set ::test_server_fd stdout
set ::test_name ""

proc report {outcome name detail} {
    puts "$outcome\t$name\t[regsub -all {[^ -~]+} [string range $detail 0 400] { }]"
    flush stdout
}

proc send_data_packet {fd status data {elapsed 0}} {
    if {$status eq "ok"} {
        report passed $::test_name "$elapsed ms"
    } elseif {$status eq "err" && $::test_name eq ""} {
        report failed "code between tests" $data
    } elseif {$status eq "err"} {
        # After an exception, the second line is a truncated copy of the third.
        set lines [split $data \n]
        report failed $::test_name [join [lrange $lines [expr {[llength $lines] > 3 ? 2 : 1}] end]]
    }
}

# Enter every block, so that each test is reported by its name.
proc tags_acceptable {tags err_return} {
    return 1
}

proc skipped_tag {name tags} {
    if {[search_pattern_list $name $::included_names true]} return
    foreach tag $::skipped_tags {
        if {$tag in $tags} {return $tag}
    }
}

# These commands only choose between Redis's encodings. The tests must pass without them.
set ::encoding_commands {(?x) ^config\ set\ \S+-(max-(ziplist|listpack|intset)-|compress-depth|node-max-)
    | ^debug\ quicklist-packed-threshold}

# Between tests, the suite changes settings that torc does not have. Only tests may fail for that.
rename ::redis::__dispatch__ ::redis::dispatch
proc ::redis::__dispatch__ {id method args} {
    if {$method in {config debug} && [regexp $::encoding_commands "$method $args"]} {return OK}
    set status [catch {::redis::dispatch $id $method {*}$args} reply]
    # Some tests expect that such a client waits already when the next command of another client runs.
    if {[string match -nocase xread* $method] && $::redis::deferred($id)} {after 300}
    if {$::test_name eq "" && [regexp {^(config|debug|script debug) } "$method $args"]} {return $reply}
    return -code $status $reply
}

# Gives the cluster the users of a server that starts with these settings, and waits until the router has them.
proc load_users {overrides} {
    set lines {}
    if {[dict exists $overrides aclfile]} {
        set lines [split [exec cat [dict get $overrides dir]/[dict get $overrides aclfile]] \n]
    } elseif {[dict exists $overrides user]} {
        set lines [list "user [dict get $overrides user]"]
    } elseif {[dict exists $overrides requirepass]} {
        set lines [list "user default on >[dict get $overrides requirepass] ~* &* +@all"]
    }
    if {[lsearch $lines {user default *}] < 0} {lappend lines {user default on nopass ~* &* +@all}}
    set marker loaded[incr ::load_count]
    lappend lines "user $marker on nopass"
    exec -ignorestderr $::env(TORC_ADMIN) user load - --yes --dir $::env(TORC_DIR) << [join $lines \n]
    set client [redis $::host $::port]
    while {[catch {$client auth $marker any}]} {}
    exec -ignorestderr $::env(TORC_ADMIN) user delete $marker --yes --dir $::env(TORC_DIR)
    while {![catch {$client hello}]} {after 10}
    $client close
}

rename run_external_server_test redis_run_external_server_test
proc run_external_server_test {code overrides} {
    if {$::has_users} {
        load_users {}
        set prelude [list load_users $overrides]
        if {[dict exists $overrides requirepass]} {
            append prelude {; lset ::servers end [dict replace [lindex $::servers end] config {requirepass 1}]}
        }
        set code "$prelude; reconnect; $code"
        set overrides {}
    }
    uplevel 1 [list redis_run_external_server_test $code $overrides]
    if {![llength $::servers]} {load_users {}}
}

proc waitForBgrewriteaof {client} {}

proc run_solo {name code} {
    uplevel 1 $code
}

# A failed test may leave an open MULTI, unread replies, subscribers, a short limit for scripts, and
# the keys that its last line would have deleted.
proc clean_up {code old_clients} {
    if {$::has_users} return ;# The next tests need the connections with their logins.
    foreach id [array names ::redis::fd] {
        set client ::redis::redisHandle$id
        if {$id ni $old_clients && $client ne [srv client]} {$client close}
    }
    reconnect
    r config set busy-reply-threshold 5000
    if {[regexp {r flushdb\s*$} $code]} {r flushdb}
}

rename test redis_test
proc test {name code {okpattern undefined} {tags {}}} {
    # scripting.tcl runs most tests twice under one name: with FCALL, then with EVAL.
    upvar 1 is_eval is_eval
    set name [string trim $name]
    set plain_name $name
    if {[info exists is_eval] && !$is_eval} {set name "FCALL: $name"}
    if {[incr ::name_counts($name)] > 1} {append name ", number $::name_counts($name)"}

    set tag [skipped_tag $plain_name [concat $::tags $tags]]
    if {$tag ne "" || [search_pattern_list $name $::skipped_names true]} {
        report skipped $name $tag
        return
    }
    set outer_name $::test_name
    set failures $::num_failed
    set clients [array names ::redis::fd]
    set reads_raw [r readingraw] ;# If so, the next tests need this very connection.
    set ::test_name $name
    uplevel 1 [list redis_test $name $code $okpattern $tags]
    set ::test_name $outer_name
    if {$::num_failed > $failures && !$reads_raw} {clean_up $code $clients}
}

execute_test_file $unit_file
