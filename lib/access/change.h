/*
 * lib/access/change -- what a ChangeAccess (lib/wire/torc.proto) does to the access record, as a pure function.
 * The placement group applies the changes in the order of its log.
 *
 * A change is a compare-and-set: it names the version for which it was made. It takes effect as a whole or
 * not at all, in this order: keys are revoked, keys are added, users are deleted, users are set.
 */
#ifndef TORC_LIB_ACCESS_CHANGE_H
#define TORC_LIB_ACCESS_CHANGE_H

#include "lib/access/record.h"
#include "lib/base/status.h"
#include "lib/wire/torc.pb-c.h"

/*
 * Changes the record, and raises its version by one. A change that would leave the record as it is
 * returns TORC_OK for any version, so a sender may repeat a change. After any other status the record is
 * as it was, and *ret_text says why (static memory; "" after TORC_OK).
 *   TORC_STALE    the record has another version: fetch it, and make the change anew
 *   TORC_EXISTS   the record has the name with another key or role, or the key under another name
 *   TORC_INVALID  the change or its result breaks a rule or a limit of lib/access/record.h
 */
enum torc_status access_change_apply(struct access_record *record,
                                     const Torc__Wire__ChangeAccess *change,
                                     const char **ret_text) TORC_MUST_CHECK;

/* Whether the change has a field that this version does not know. Replicas of a newer version would act on
 * it, so a leader must not propose the change. */
bool access_change_is_unknown(const Torc__Wire__ChangeAccess *change);
/* Whether the change adds or revokes a key. */
bool access_change_has_keys(const Torc__Wire__ChangeAccess *change);
bool access_change_has_users(const Torc__Wire__ChangeAccess *change);
/* Why a node that listens without keys refuses to store a user. */
#define ACCESS_USERS_NEED_KEYS                                                                     \
    "passwords and users protect nothing while the nodes listen without keys. Turn keys on "       \
    "(docs/run/by-hand.md, or a new cluster with `torc-admin dev up --secure`), or give every "    \
    "node the setting `insecure: true`"
/* Whether the change adds a user to the record, or gives one other rules. */
bool access_change_stores_user(const struct access_record *record,
                               const Torc__Wire__ChangeAccess *change);

#endif /* TORC_LIB_ACCESS_CHANGE_H */
