#include "router/command/key/comparison.h"

#include <criterion/criterion.h>

#include "tests/unit/router/with_shard.h"

#define DIGEST_OF_V "f7042be43fb80714"

/* A lock is renewed and released without a read, so no other writer can make that start again. */
Test(comparison, ifeq_is_one_operation)
{
    static const char *const steps[][2] = {
        {"SET k v IFEQ v|", "$-1|"},       {"SET k v NX|", "+OK|"},
        {"SET k w IFEQ x|", "$-1|"},       {"SET k ww IFEQ v PX 5000|", "+OK|"},
        {"SET k x IFEQ w GET|", "$2|ww|"}, {"DELIFEQ k w|", ":0|"},
        {"DELEX k IFEQ w|", ":0|"},        {"SET k v IFEQ ww GET|", "$2|ww|"},
        {"DELEX k IFEQ v|", ":1|"},        {"SET k v|", "+OK|"},
        {"DELIFEQ k v|", ":1|"},           {"DELIFEQ k v|", ":0|"},
    };
    with_shard_begin();
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        with_shard_expect(0, steps[i][0], steps[i][1]);
        cr_assert(with_shard.reads == 0 && with_shard.writes == 1, "%s", steps[i][0]);
    }
    with_shard_end();
}

/* An absent key is unequal to everything. A condition that fails writes nothing. */
Test(comparison, the_router_checks_the_other_conditions)
{
    with_shard_begin();
    with_shard_expect(0, "SET k v IFDEQ " DIGEST_OF_V "|DELEX k IFNE v|DIGEST k|", "$-1|:0|$-1|");
    with_shard_expect(0, "SET k v IFNE v|DIGEST k|", "+OK|$16|" DIGEST_OF_V "|");
    with_shard_expect(0, "SET k w IFNE v GET|SET k w IFDNE F7042BE43FB80714|", "$1|v|$-1|");
    cr_assert_eq(with_shard.writes, 0);
    with_shard_expect(0, "SET k w IFDEQ " DIGEST_OF_V " EX 100|TTL k|", "+OK|:100|");
    with_shard_expect(0, "DELEX k IFDEQ " DIGEST_OF_V "|DELEX k IFDNE " DIGEST_OF_V "|", ":0|:1|");
    with_shard_expect(0, "MULTI|SET k a|SET k b IFNE a|SET k c IFEQ a|DELEX k IFNE a|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|+OK|$-1|+OK|:1|");
    with_shard_end();
}

static void overtake(const struct wire_request *request)
{
    (void)request;
    with_shard.before_write = NULL;
    with_shard_write((struct wire_op){
        .type = WIRE_OP_PUT, .key = base_bytes_text("k"), .value = base_bytes_text("other")});
}

/* The commit checks the value that was compared. */
Test(comparison, a_write_in_between_makes_the_condition_fail)
{
    with_shard_begin();
    with_shard_expect(0, "SET k v|", "+OK|");
    with_shard.before_write = overtake;
    with_shard_expect(0, "SET k mine IFDEQ " DIGEST_OF_V "|GET k|", "$-1|$5|other|");
    with_shard_end();
}

/* As in Redis, the key decides before a wrong condition does. */
Test(comparison, errors_depend_on_the_key)
{
    with_shard_begin();
    with_shard_expect(0, "DELEX k FOO v|DELEX k IFDEQ abc|SET k v IFDNE abc|", ":0|:0|+OK|");
    with_shard_expect(0, "DELEX k FOO v|", "-ERR Invalid condition...");
    with_shard_expect(0, "SET k v IFDEQ abc|", "-ERR must be exactly 16...");
    with_shard_expect(0, "SET k v NX IFEQ v|SET k v IFEQ v IFNE v|",
                      "-ERR syntax error|-ERR syntax error|");
    with_shard_expect(0, "SADD s a|SET s v IFEQ v|", ":1|-WRONGTYPE...");
    with_shard_expect(0, "SET s v IFNE v|", "-WRONGTYPE...");
    with_shard_expect(0, "DELIFEQ s a|", "-WRONGTYPE...");
    with_shard_expect(0, "DELEX s IFEQ a|", "-ERR Key should be of string type...");
    with_shard_expect(0, "DELEX s IFNE a|", "-ERR Key should be of string type...");
    with_shard_expect(0, "DELEX s|", ":1|");
    with_shard_end();
}
