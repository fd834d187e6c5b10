#include "shard/driver/processors.h"

#include <criterion/criterion.h>
#include <string.h>

static struct shard_processors processors;

/* The process may run on processors 0 and 2. */
static void feed(const char *text)
{
    cpu_set_t allowed;
    CPU_ZERO(&allowed);
    CPU_SET(0, &allowed);
    CPU_SET(2, &allowed);
    FILE *stat = fmemopen((void *)(uintptr_t)text, strlen(text), "r");
    cr_assert_not_null(stat);
    shard_processors_note(&processors, base_cpus_read(stat, &allowed));
    fclose(stat);
}

/* The line with the sums and the lines of other processors do not count. */
Test(processors, only_allowed_processors_count)
{
    feed("cpu  0 0 0 3\ncpu0 0 0 0 1\ncpu1 0 0 0 1\ncpu2 0 0 0 1\ncpu99999 1 1 1 1\nintr 5\n");
    cr_assert_eq(processors.measured.count, 2);
    cr_assert_eq(processors.measured.busy_percent, 0);
    feed("cpu  0 200 0 103\ncpu0 0 100 0 1\ncpu1 0 0 0 101\ncpu2 0 100 0 1\n");
    cr_assert_eq(processors.measured.busy_percent, 100 / 2);
}

/* Waiting for a disk is busy, guests count once, and each result is averaged with the last. */
Test(processors, all_but_idle_time_is_busy)
{
    feed("cpu0 0 0 0 100 0 0 0 0 0 0\n");
    feed("cpu0 20 0 0 120 40 0 0 20 20 0\n");
    cr_assert_eq(processors.measured.busy_percent, 40);
    feed("cpu0 20 0 0 220 40 0 0 20 20 0\n");
    cr_assert_eq(processors.measured.busy_percent, 20);
}

/* A text without news changes nothing. Counters that are not comparable begin a new measurement. */
Test(processors, odd_counters_do_no_harm)
{
    feed("cpu0 100 0 0 100\n");
    feed("cpu0 200 0 0 100\n");
    feed("cpu0 200 0 0 100\n");
    feed("cpu");
    feed("nonsense\n");
    cr_assert_eq(processors.measured.busy_percent, 50);
    feed("cpu0 400 0 0 50\n");
    cr_assert_eq(processors.measured.busy_percent, 0);
    feed("cpu0 10 0 0 50\n");
    cr_assert_eq(processors.measured.busy_percent, 0);
    feed("cpu0 20 0 0 50\ncpu2 900 0 0 0\n");
    cr_assert_eq(processors.measured.busy_percent, 0);
    cr_assert_eq(processors.measured.count, 2);
}

/* A container's quota lowers the count, and the busy share is still measured. */
Test(processors, a_quota_lowers_the_count)
{
    processors.quota = 1;
    feed("cpu0 100 0 0 100 0 0 0 0\ncpu2 100 0 0 100 0 0 0 0\n");
    feed("cpu0 200 0 0 100 0 0 0 0\ncpu2 200 0 0 100 0 0 0 0\n");
    cr_assert_eq(processors.measured.count, 1);
    cr_assert_gt(processors.measured.busy_percent, 0);
}
