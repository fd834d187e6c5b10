/*
 * Configures jemalloc, which reads this variable at its start.
 *
 * - Freed pages go back to the system within a second. A thread does that, since an idle process calls
 *   no function of the allocator.
 * - All threads share one arena, so that each can reuse what another has freed.
 */
const char *malloc_conf = "background_thread:true,dirty_decay_ms:1000,narenas:1";
