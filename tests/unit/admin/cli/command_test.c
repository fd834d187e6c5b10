#include "admin/cli/command.h"

#include <criterion/criterion.h>
#include <string.h>
#include <stdlib.h>

#include "lib/base/status.h"

#define EXPECT(words, built) cr_assert_str_eq(ADMIN_COMMAND(words), "`" built "`")

/* Commands reach the cluster that this command line names. */
Test(command, suggested_commands_reach_the_same_cluster)
{
    EXPECT("status", "torc-admin status");
    admin_cluster_option_add("--dir", "other");
    admin_cluster_option_add("--dir", "it's here");
    EXPECT("shard remove 4", "torc-admin shard remove 4 --dir 'it'\\''s here'");
    EXPECT("dev up --dir x", "torc-admin dev up --dir x");
    EXPECT("hot --dir=x", "torc-admin hot --dir=x");
    EXPECT("key a--dir", "torc-admin key a--dir --dir 'it'\\''s here'");
    admin_cluster_option_add("--nodes", "tcp://10.0.0.1:7380,tcp://10.0.0.2:7380");
    admin_cluster_option_add("--dir", ".torc"); /* The default needs no option. */
    EXPECT("rebalance", "torc-admin rebalance --nodes tcp://10.0.0.1:7380,tcp://10.0.0.2:7380");
    EXPECT("dev ps", "torc-admin dev ps");
    EXPECT("init", "torc-admin init");
}

/* A shell would take the brackets of an IPv6 address for a pattern. */
Test(command, suggested_commands_quote_ipv6_addresses)
{
    EXPECT("grow tcp://[::1]:1 [OPTIONS]", "torc-admin grow 'tcp://[::1]:1' [OPTIONS]");
    EXPECT("grow 'tcp://[::1]:1' [OPTIONS]", "torc-admin grow 'tcp://[::1]:1' [OPTIONS]");
}

Test(command, suggested_commands_get_only_options_that_they_take)
{
    admin_cluster_option_add("--key-file", "loader.key");
    admin_cluster_option_add("--profile", "dr");
    EXPECT("standby switch", "torc-admin standby switch");
    EXPECT("cluster invite", "torc-admin cluster invite --profile dr");
}

/* The advice in a node's sentence comes from its code. A sentence without a known code is never touched. */
Test(command, advice_of_nodes_gets_the_options)
{
    admin_cluster_option_add("--key-file", "k");
    cr_assert_str_eq(ADMIN_WORDED(SHARD_HAS_VNODES, 7, 2, 3, 7),
                     "shard 7 is not removed: it owns 2 vnodes, and 3 are to be there. `torc-admin "
                     "rebalance --weight 7=0 --key-file k` moves them to the other shards");
    const char *said = "run `torc-admin status`";
    cr_assert_str_eq(ADMIN_WORDED(QUOTED, said), said);
    cr_assert_str_eq(admin_sentence(WIRE_PLAIN(said)).text, said);
    cr_assert_str_eq(
        admin_worded(wire_reason_read(said, WIRE_TROUBLE_COUNT, base_bytes_text(""))).text, said);
    const struct wire_reason lock =
        WIRE_REASON(VNODE_LOCKED, UINT64_C(1), UINT64_C(2), UINT64_C(3), UINT64_C(0xab));
    cr_assert_not_null(
        strstr(admin_worded(lock).text,
               "; `torc-admin txn show 00000000000000ab --key-file k` says what it waits for"));
}

Test(command, the_error_of_a_reply_stays_and_its_status_chooses_the_advice)
{
    admin_cluster_option_add("--key-file", "k");
    cr_assert_str_eq(admin_reply_error(TORC_TIMEOUT, "no answer; see torc-admin status").text,
                     "no answer; see torc-admin status. For this cluster, `torc-admin status "
                     "--key-file k` says what is wrong");
    cr_assert_str_eq(
        admin_reply_error(TORC_TOO_LARGE, "too large").text,
        "too large. For this cluster, `torc-admin limits --key-file k` shows the limits");
    cr_assert_eq(admin_reply_reason(TORC_LOADING, "").code, WIRE_TROUBLE_SEE_STATUS);
    cr_assert_str_eq(admin_reply_error(TORC_INVALID, "ERR x").text, "ERR x");
}

/* Without options, the tool says what the node says. */
Test(command, each_code_has_one_wording)
{
    for (enum wire_trouble code = 0; code < WIRE_TROUBLE_COUNT; code++) {
        /* Zeros fit each placeholder. Only one number of them fits the row. */
        static const char zeros[] = "0\0000\0000\0000\0000\0000\0000\0000";
        struct wire_reason reason = {};
        for (size_t size = 0; size <= sizeof(zeros) && reason.code != code; size += 2)
            reason = wire_reason_read("", code, base_bytes_of(zeros, size));
        cr_assert_eq(reason.code, code);
        cr_assert_str_eq(admin_worded(reason).text, reason.text);
    }
}

/* Users of ./dev read commands of ./dev. */
Test(command, suggested_commands_are_as_typed)
{
    setenv("TORC_DEV", "1", 1);
    admin_cluster_option_add("--dir", "x");
    EXPECT("dev ps", "./dev ps --dir x");
    EXPECT("status", "./dev status --dir x");
    EXPECT("rebalance", "./dev admin -- rebalance --dir x");
}
