#include "lib/base/descriptors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <criterion/criterion.h>

#include "lib/base/log.h"

static void limits_set(rlim_t soft, rlim_t hard)
{
    const struct rlimit limit = {.rlim_cur = soft, .rlim_max = hard};
    cr_assert_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

static rlim_t soft_limit(void)
{
    struct rlimit limit;
    cr_assert_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    return limit.rlim_cur;
}

/* The log lines since log_open. */
static const char *log_text(int fd)
{
    static char text[2048];
    ssize_t size = read(fd, text, sizeof(text) - 1);
    text[size > 0 ? size : 0] = '\0';
    return text;
}

static int log_open(void)
{
    int ends[2];
    cr_assert_eq(pipe(ends), 0);
    base_log_open(BASE_LOG_INFO, ends[1]);
    return ends[0];
}

/* A soft limit that is too low is raised, without a log line. */
Test(descriptors, the_soft_limit_is_raised)
{
    int log = log_open();
    limits_set(64, 4096);
    cr_assert_eq(base_descriptors_fit(100, "clients_max", 400), 400);
    cr_assert(soft_limit() >= 500 && soft_limit() < 4096);
    base_log(BASE_LOG_INFO, "end", "%s", "");
    const char *text = log_text(log);
    cr_assert_not_null(strstr(text, "event=end"));
    cr_assert_null(strstr(text, "open_files_limited"), "%s", text);
}

/* A hard limit that exactly fits is enough. */
Test(descriptors, an_exact_hard_limit_is_enough)
{
    limits_set(64, 500);
    cr_assert_eq(base_descriptors_fit(100, "clients_max", 400), 400);
    cr_assert_eq(soft_limit(), 500);
}

/* A limit that is high enough is not changed. */
Test(descriptors, a_higher_limit_is_kept)
{
    limits_set(4000, 4096);
    cr_assert_eq(base_descriptors_fit(100, "clients_max", 400), 400);
    cr_assert_eq(soft_limit(), 4000);
}

/* If the hard limit is too low, the count is lowered. The log names the setting, the limit and the
 * remedy. */
Test(descriptors, a_low_hard_limit_lowers_the_count)
{
    int log = log_open();
    limits_set(64, 300);
    cr_assert_eq(base_descriptors_fit(100, "clients_max", 400), 200);
    cr_assert_eq(soft_limit(), 300);
    const char *text = log_text(log);
    cr_assert_not_null(strstr(text, "limit=300 needed=500"), "%s", text);
    cr_assert_not_null(strstr(text, "clients_max is lowered from 400 to 200"), "%s", text);
    cr_assert_not_null(strstr(text, "ulimit -n, or LimitNOFILE="), "%s", text);
}

/* If the limit is below `others`, no descriptors are left. */
Test(descriptors, a_very_low_limit_leaves_no_room)
{
    limits_set(64, 80);
    cr_assert_eq(base_descriptors_fit(100, "clients_max", 400), 0);
}

Test(descriptors, the_table_has_its_size_before_the_first_client)
{
    char status[4096] = "";
    limits_set(64, 4096);
    cr_assert_eq(base_descriptors_fit(100, "clients_max", 3000), 3000);
    FILE *file = fopen("/proc/self/status", "r");
    cr_assert_gt(fread(status, 1, sizeof(status) - 1, file), 0);
    cr_assert_eq(fclose(file), 0);
    cr_assert_geq(strtoul(strstr(status, "FDSize:") + strlen("FDSize:"), NULL, 10), 3100);
}
