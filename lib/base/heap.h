/*
 * lib/base/heap -- configures the heap of a server.
 */
#ifndef TORC_LIB_BASE_HEAP_H
#define TORC_LIB_BASE_HEAP_H

#include <stdint.h>

/* A process with a smaller budget of memory uses no huge pages. */
#define BASE_HEAP_HUGE_BUDGET_MIN (UINT64_C(1) << 30)

/*
 * Chooses the size of the process's pages, and how long it keeps free ones. Call it in main.
 *
 * Huge pages are faster. The state machine accesses its memory at random, which would miss the
 * processor's cache of page tables. And each copy of a large value would take thousands of page faults,
 * which on a virtual machine can hold up the loop beyond an election timeout. But one small allocation
 * keeps a whole huge page resident, and a small budget has no room for that. Nor has it room for pages
 * that wait ten seconds to be used again, so they wait only one.
 */
void base_heap_fit(uint64_t budget);

#endif /* TORC_LIB_BASE_HEAP_H */
