#include "lib/base/heap.h"

#include <stddef.h>
#include <sys/prctl.h>
#include <sys/types.h>

/*
 * Configures jemalloc, which reads this variable at its start.
 *
 * - Freed pages go back to the system within ten seconds. A thread does that, since an idle process
 *   calls no function of the allocator.
 * - All threads share one arena, so that each can reuse what another has freed.
 * - It asks for huge pages. That cannot be changed later, so base_heap_fit has the kernel refuse them.
 */
const char *malloc_conf = "background_thread:true,dirty_decay_ms:10000,narenas:1,thp:always";

/* NULL in a build for the sanitizers, which has no jemalloc. */
__attribute__((weak)) int mallctl(const char *name, void *old, size_t *old_size, void *value,
                                  size_t value_size);

void base_heap_fit(uint64_t budget)
{
    if (budget >= BASE_HEAP_HUGE_BUDGET_MIN)
        return;
    /* A process inherits this flag, and an operator may have set it. So it is never cleared. */
    (void)prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
    ssize_t decay_ms = 1000;
    if (mallctl != NULL)
        (void)mallctl("arena.0.dirty_decay_ms", NULL, NULL, &decay_ms, sizeof(decay_ms));
}
