#include "admin/configure/config/risk.h"

#include <criterion/criterion.h>

#include "admin/configure/config/catalog.h"

static struct admin_config_plan plan;
static struct admin_config_process list[] = {
    {.program = CLUSTER_FOR_NODES, .disk_free_bytes = 1 << 30},
    {.program = CLUSTER_FOR_ROUTERS, .clients = 500}};
static struct admin_config_processes processes = {.list = list, .count = 2};

/* Adds an edit, and judges the first one. */
static enum admin_config_harm harm_with(const char *name, const char *value)
{
    cr_assert_eq(admin_config_plan_set(&plan, ADMIN_CONFIG_BOTH, name, value), 0);
    return admin_config_risk_of(&plan, &plan.edits[0], &processes).harm;
}

static enum admin_config_harm harm_of(const char *name, const char *value)
{
    plan.count = 0;
    return harm_with(name, value);
}

Test(risk, values_are_safe_doubtful_or_harmful)
{
    static const struct {
        const char *name, *values[ADMIN_CONFIG_HARMFUL + 1];
    } cases[] = {
        {"election_timeout_ms", {"3s", "4s", "1m"}},
        {"election_timeout_ms", {"150", NULL, "149"}},
        {"heartbeat_interval_ms", {"100", NULL, "101"}},
        {"retransmit_timeout_ms", {"1s", "10", "1m"}},
        {"replace_after", {"1d", "0s", "5s"}},
        {"replace_after", {"1m", "1w", NULL}},
        {"rebuild_rate_max", {"1MiB", "64KiB", "100"}},
        {"scrub_interval", {"0s", "1m", NULL}},
        {"request_time_max_ms", {"2m", "1h", NULL}},
        {"state.free_size_min", {"1MiB", NULL, "1GiB"}},
        {"request_timeout_ms", {"1s", NULL, "10"}},
        {"silence_timeout_ms", {"1s", NULL, "1m"}},
        {"read_linger_us", {"1ms", "10ms", NULL}},
        {"drain_timeout_ms", {"1s", "0", NULL}},
        {"clients_max", {"501", NULL, "500"}},
        {"client_inflight_max", {"16", "1", NULL}},
        {"client_output_max", {"16MiB", NULL, "1MiB"}},
        {"client_input_max", {"1MiB", "1KiB", NULL}},
        {"long_timeout_ms", {"1m", "120", NULL}},
        {"timeout", {"1m", "1s", NULL}},
        {"busy-reply-threshold", {"1s", NULL, "5"}},
        {"tracking-table-max-keys", {"0", "1", NULL}},
        {"databases", {"17", NULL, "15"}},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        for (enum admin_config_harm harm = 0; harm <= ADMIN_CONFIG_HARMFUL; harm++) {
            const char *value = cases[i].values[harm];
            if (value != NULL)
                cr_expect_eq(harm_of(cases[i].name, value), harm, "%s=%s", cases[i].name, value);
        }
    }
}

Test(risk, a_failover_must_fit_into_the_timeout_that_the_whole_plan_leaves)
{
    cr_assert_eq(harm_of("election_timeout_ms", "4s"), ADMIN_CONFIG_DOUBTFUL);
    cr_assert_eq(harm_with("request_timeout_ms", "10s"), ADMIN_CONFIG_SAFE);
    cr_assert_eq(harm_of("request_timeout_ms", "2s"), ADMIN_CONFIG_SAFE);
    cr_assert_eq(harm_with("silence_timeout_ms", "2s"), ADMIN_CONFIG_DOUBTFUL);
}

/* Scripts repeat their commands, and an operator in trouble takes a value back. */
Test(risk, repeating_or_unsetting_a_harmful_value_is_safe)
{
    cr_assert(cluster_config_put(&processes.stored.lists[CLUSTER_FOR_NODES], "rebuild_rate_max",
                                 "100B", base_allocator_system()));
    cr_assert_eq(harm_of("rebuild_rate_max", "100"), ADMIN_CONFIG_SAFE);
    plan.count = 0;
    cr_assert_eq(
        admin_config_plan_unset(&plan, ADMIN_CONFIG_BOTH, "rebuild_rate_max", &processes.stored),
        0);
    cr_assert_eq(admin_config_risk_of(&plan, &plan.edits[0], &processes).harm, ADMIN_CONFIG_SAFE);
    cluster_config_fini(&processes.stored, base_allocator_system());
}
