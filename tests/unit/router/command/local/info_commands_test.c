#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/router/with_shard.h"

/* Client 3 only asks for INFO. */
static void info_has(const char *section, const char *part)
{
    char line[64];
    snprintf(line, sizeof(line), "INFO %s|", section);
    const char *text = with_shard_ask(3, line);
    cr_assert_not_null(strstr(text, part), "no %s in %s", part, text);
}

Test(info_commands, commands_and_errors_are_counted_by_name)
{
    with_shard_begin();
    (void)with_shard_ask(0, "SET a x|INCR a|HGET a f|GET|NOSUCH|SELECT 99|");
    (void)with_shard_ask(0, "MULTI|INCR a|SELECT 99|GET a|EXEC|");
    info_has("commandstats", "|cmdstat_get:calls=1,usec=0,usec_per_call=0.00,rejected_calls=1,"
                             "failed_calls=0|");
    info_has("commandstats", "rejected_calls=0,failed_calls=1|cmdstat_incr:calls=2,");
    info_has("commandstats", "rejected_calls=0,failed_calls=2|cmdstat_info:");
    info_has("commandstats", "rejected_calls=0,failed_calls=2|cmdstat_set:");
    info_has("errorstats", "|errorstat_ERR:count=6|errorstat_WRONGTYPE:count=1|");
    info_has("stats", "|total_error_replies:7|");
    cr_assert_null(strstr(with_shard_ask(3, "INFO|"), "cmdstat_"));
    cr_assert_null(strstr(with_shard_ask(3, "INFO latencystats|"), "usec_get"));

    with_shard_expect(0, "CONFIG RESETSTAT|", "+OK|");
    const char *text = with_shard_ask(3, "INFO all|");
    cr_assert_not_null(strstr(text, "cmdstat_config|resetstat:calls=1,"), "%s", text);
    cr_assert(strstr(text, "errorstat_") == NULL && strstr(text, "_incr:") == NULL, "%s", text);
    with_shard_end();
}

Test(info_commands, times_include_the_wait_for_the_shard)
{
    with_shard_begin();
    with_shard.holds_answers = true;
    with_shard_expect(0, "GET a|", "");
    with_shard_wait(3);
    with_shard.holds_answers = false;
    with_shard_expect(0, "", "$-1|");
    info_has("commandstats", "|cmdstat_get:calls=1,usec=3000,usec_per_call=3000.00,");
    info_has("latencystats", "|latency_percentiles_usec_get:p50=3170.000,p99=4205.");
    with_shard_end();
}
