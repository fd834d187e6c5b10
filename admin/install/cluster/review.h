/*
 * admin/install/cluster/review -- checks new keys and certificates before they replace the old ones. The profile's
 * commands use it before they write an invite, and torc-setup before it installs one.
 */
#ifndef TORC_ADMIN_INSTALL_CLUSTER_REVIEW_H
#define TORC_ADMIN_INSTALL_CLUSTER_REVIEW_H

#include "admin/cli/frame.h"
#include "admin/cli/text.h"
#include "admin/install/cluster/invite.h"
#include "router/tls/context.h"

/* The names and IP addresses by which clients may reach routers. */
struct admin_review_hosts {
    const char *const *items;
    size_t count;
};

/* Loads the invite's certificate and key as a router would. NULL: `text` says what is wrong, and calls the
 * files PLACE/tls.crt and PLACE/tls.key. */
struct tls_context *admin_review_load(const struct admin_invite *invite, const char *place,
                                      char text[TLS_TEXT_SIZE]);
/* Does the same with two files. */
struct tls_context *admin_review_load_files(const char *cert, const char *key,
                                            char text[TLS_TEXT_SIZE]);
/* Whether clients accept the certificate at this moment. If not, `text` says why. */
bool admin_review_is_usable(const struct tls_context *context, char text[TLS_TEXT_SIZE]);

/* Lists the hosts that the certificate lacks, with commas between, and returns their number. If `old` is not
 * NULL, only those count that it has. */
size_t admin_review_lacking(const struct tls_context *context, const struct tls_context *old,
                            struct admin_review_hosts hosts, struct admin_text *ret_list);
/* Appends a sentence for each kind of client that accepts `old` and will refuse `fresh`.
 * `is_ca_agreed`: the operator has said yes to another CA before. */
void admin_review_lockouts(const struct tls_context *old, const struct tls_context *fresh,
                           struct admin_review_hosts hosts, bool is_ca_agreed,
                           struct admin_text *harm);

/* Names the harm, which may be empty, and passes the gate admin_agree. */
bool admin_review_agree(enum admin_trait kind, const char *question, const char *harm);

/*
 * Checks the invite that the profile in `dir` is about to write, by itself and against `previous`, which may
 * be NULL. `agreed`: the profile is new, or the command has passed its own gate, so a harm is only printed.
 * `ca_cert` is the file that clients will trust. Returns 0 and the time at which clients will stop accepting the
 * certificate, or the exit status after it has printed what is wrong.
 */
int admin_review_invite(const struct admin_invite *invite, const struct admin_invite *previous,
                        const char *dir, const char *ca_cert, struct admin_review_hosts hosts,
                        bool agreed, int64_t *ret_expiry_s);

#endif /* TORC_ADMIN_INSTALL_CLUSTER_REVIEW_H */
