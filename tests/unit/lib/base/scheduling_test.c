#include "lib/base/scheduling.h"

#include <pthread.h>
#include <sched.h>

#include <criterion/criterion.h>

static void *policy_of_thread(void *context)
{
    *(int *)context = sched_getscheduler(0);
    return NULL;
}

static int policy_of_new_thread(void)
{
    pthread_t thread;
    int policy = -1;
    cr_assert_eq(pthread_create(&thread, NULL, policy_of_thread, &policy), 0);
    cr_assert_eq(pthread_join(thread, NULL), 0);
    return policy;
}

/* Threads that start after the call inherit SCHED_BATCH. */
Test(scheduling, later_threads_have_the_policy)
{
    cr_assert_eq(sched_getscheduler(0), SCHED_OTHER);
    base_scheduling_batch();
    cr_assert_eq(sched_getscheduler(0), SCHED_BATCH);
    cr_assert_eq(policy_of_new_thread(), SCHED_BATCH);
}

/* A policy that the process was started with stays. */
Test(scheduling, another_policy_is_kept)
{
    const struct sched_param none = {.sched_priority = 0};
    cr_assert_eq(sched_setscheduler(0, SCHED_IDLE, &none), 0);
    base_scheduling_batch();
    cr_assert_eq(sched_getscheduler(0), SCHED_IDLE);
}
