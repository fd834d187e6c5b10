/*
 * lib/base/hangup -- keeps SIGHUP from ending a server. A closed terminal and logrotate send it, and its
 * default action ends the process without a log line.
 */
#ifndef TORC_LIB_BASE_HANGUP_H
#define TORC_LIB_BASE_HANGUP_H

/* Blocks SIGHUP. Call it before any thread starts, since threads inherit the mask. So does execv,
 * which would reset a handler. */
void base_hangup_block(void);
/* Starts a thread that logs each SIGHUP, also one that came since base_hangup_block. */
void base_hangup_log(void);

#endif /* TORC_LIB_BASE_HANGUP_H */
