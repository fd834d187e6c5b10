/*
 * lib/base/scheduling -- chooses the scheduling policy of a server's threads.
 */
#ifndef TORC_LIB_BASE_SCHEDULING_H
#define TORC_LIB_BASE_SCHEDULING_H

/*
 * Asks for SCHED_BATCH (sched(7)) for this thread and all threads that it starts later. A thread
 * that wakes up then does not interrupt the thread that runs on its processor: it takes an idle
 * processor, or waits until the running thread waits or has used its time slice.
 *
 * Each message passes through four threads. If there are fewer processors than threads, every
 * thread now handles several messages at once, instead of being interrupted for each one.
 *
 * The function keeps a policy that the process was started with. It needs no privilege, and logs a
 * warning if the system refuses. Call it in main, before any thread starts.
 */
void base_scheduling_batch(void);

#endif /* TORC_LIB_BASE_SCHEDULING_H */
