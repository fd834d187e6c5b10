#include "base/heap.h"

#include <sys/prctl.h>

/*
 * Configures jemalloc, which reads this variable at its start.
 *
 * - Freed pages go back to the system within a second. A thread does that, since an idle process calls
 *   no function of the allocator.
 * - All threads share one arena, so that each can reuse what another has freed.
 * - It asks for huge pages. That cannot be changed later, so base_heap_fit has the kernel refuse them.
 */
const char *malloc_conf = "background_thread:true,dirty_decay_ms:1000,narenas:1,thp:always";

void base_heap_fit(uint64_t budget)
{
    /* A process inherits this flag, and an operator may have set it. So it is never cleared. */
    if (budget < BASE_HEAP_HUGE_BUDGET_MIN)
        (void)prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
}
