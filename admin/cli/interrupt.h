/*
 * admin/cli/interrupt -- turns Ctrl-C and SIGTERM into a request to stop, for commands that must clean up or
 * report before they exit. These signals kill all other commands.
 */
#ifndef TORC_ADMIN_CLI_INTERRUPT_H
#define TORC_ADMIN_CLI_INTERRUPT_H

enum admin_interrupt_flag {
    ADMIN_INTERRUPT_ONCE = 1,   /* The same signal kills the process when it comes again. */
    ADMIN_INTERRUPT_HANGUP = 2, /* SIGHUP is a request to stop too. */
    ADMIN_INTERRUPT_EINTR = 4,  /* The signal makes a blocked system call fail. */
};

/* Catches the signals from now on, and forgets an earlier request. */
void admin_interrupt_catch(unsigned flags);
/* Lets the caught signals kill the process again. Forgets a request, which would cut later delays short. */
void admin_interrupt_release(void);

/* Whether a signal has come since admin_interrupt_catch. Any thread may ask. */
bool admin_is_interrupted(void);

#endif /* TORC_ADMIN_CLI_INTERRUPT_H */
