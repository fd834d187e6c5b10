/*
 * lib/base/troubles -- the beginnings of the texts in which a node's status describes its troubles.
 *
 * `torc-admin status` finds a problem's code by them, also for nodes of earlier versions. So they never change.
 */
#ifndef TORC_LIB_BASE_TROUBLES_H
#define TORC_LIB_BASE_TROUBLES_H

/* Troubles of a node. */
#define BASE_TROUBLE_STATE_DAMAGED "its state is damaged"
#define BASE_TROUBLE_REMOVED       "it was removed"

/* Troubles of a replica. */
#define BASE_TROUBLE_REFUSES_WRITES "it refuses writes"
#define BASE_TROUBLE_NO_ROOM        "the disk has no room"
#define BASE_TROUBLE_LOST           "it was built once"
#define BASE_TROUBLE_LOG_DAMAGED    "its log is damaged"

#endif /* TORC_LIB_BASE_TROUBLES_H */
