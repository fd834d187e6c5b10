/*
 * lib/base/advice -- advice to operators that several messages share.
 */
#ifndef TORC_LIB_BASE_ADVICE_H
#define TORC_LIB_BASE_ADVICE_H

/* Ends a message about a node whose data directory is lost for good. */
#define BASE_ADVICE_LOST                                                                           \
    "start a newly formatted node, and run `torc-admin replace NODE --with MACHINE` (see "         \
    "docs/run/repair.md)"

/* Ends a message about one replica that is lost for good. It is a format for the numbers of its shard and node. */
#define BASE_ADVICE_REPLICA                                                                        \
    "`torc-admin replica replace %u %u` gives it a replacement now, or its node does within "      \
    "15 seconds unless replace_after is 0 (see docs/run/repair.md)"

/* Ends a message about a node that cannot listen on its address. */
#define BASE_ADVICE_LISTEN                                                                         \
    "stop the process that has this port, or correct the setting listen, then start the node "     \
    "again"

#endif /* TORC_LIB_BASE_ADVICE_H */
