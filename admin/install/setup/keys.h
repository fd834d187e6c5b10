/*
 * admin/install/setup/keys -- decides whether a machine takes the keys and the certificate of an invite.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_KEYS_H
#define TORC_ADMIN_INSTALL_SETUP_KEYS_H

#include "admin/install/setup/files.h"

struct admin_setup_keys {
    /* A file that the machine's processes do not need has no path. The contents are the invite's. */
    struct admin_setup_file files[ADMIN_INVITE_FILES];
    uint64_t
        expiry_ms; /* Unix time at which the invite's certificate expires. 0: the machine has another. */
};

/* Refuses an invite of another cluster, one with a retired key or CA, and one that is older than the machine's last. */
int admin_setup_keys_check_invite(const struct admin_setup_machine *machine,
                                  const struct admin_setup_writer *writer,
                                  const struct admin_invite *invite);
/* Stages the notes by which that function will judge later invites. */
int admin_setup_keys_note(const struct admin_setup_machine *machine,
                          const struct admin_setup_writer *writer,
                          const struct admin_invite *invite, struct admin_batch *batch);

/*
 * Sets the outcomes, and changes nothing. Refuses keys that would cut this machine's nodes off, and a certificate
 * with which routers could not serve. Needs a yes before it locks clients out.
 */
int admin_setup_keys_plan(const struct admin_setup_machine *machine,
                          const struct admin_setup_writer *writer,
                          const struct admin_setup_wishes *wishes,
                          const struct admin_invite *invite, struct admin_setup_keys *ret_keys);

#endif /* TORC_ADMIN_INSTALL_SETUP_KEYS_H */
