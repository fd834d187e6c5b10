/*
 * lib/net/process_id -- lets libzmq learn the process's id without a system call.
 *
 * libzmq calls getpid each time it signals, checks or reads a socket's mailbox, to notice a fork.
 * The C library asks the kernel for each call, so nearly a third of a busy server's system calls
 * would be getpid. This module defines getpid in the program, where shared libraries find it first.
 *
 * Only the servers link the module. libtorc must not, since a library may not replace a function
 * of its user's program.
 */
#ifndef TORC_LIB_NET_PROCESS_ID_H
#define TORC_LIB_NET_PROCESS_ID_H

/* From now on getpid answers from memory. The child of a fork asks the kernel again. Call this
 * function in main, before any thread starts. */
void net_process_id_remember(void);

#endif /* TORC_LIB_NET_PROCESS_ID_H */
