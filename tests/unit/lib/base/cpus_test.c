#include "lib/base/cpus.h"

#include <criterion/criterion.h>

Test(cpus, only_the_allowed_cpus_count)
{
    char text[] = "cpu  9 9 9 9 9 9 9 9\ncpu0 1 0 2 30 4 0 0 5 100\ncpu1 7 7 7 7 7 7 7 7\n"
                  "cpu2 0 0 0 8 0 0 0 0\nintr 5\n";
    cpu_set_t allowed;
    CPU_ZERO(&allowed);
    CPU_SET(0, &allowed);
    CPU_SET(2, &allowed);
    FILE *stat = fmemopen(text, sizeof(text) - 1, "r");
    const struct base_cpus cpus = base_cpus_read(stat, &allowed);
    fclose(stat);
    cr_assert(cpus.count == 2 && cpus.ticks == 50 && cpus.idle_ticks == 38);
}

Test(cpus, the_affinity_limits_the_usable_cpus)
{
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    cr_assert_eq(sched_setaffinity(0, sizeof(one), &one), 0);
    cr_assert_eq(base_cpus_usable(), 1);
    cr_assert_leq(base_cpus_measure().count, 1);
}
