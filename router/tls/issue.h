/*
 * router/tls/issue -- makes a certificate authority, and servers' certificates that it signs. Keys are P-256.
 *
 * Each file is written under another name, synced and renamed: first the key, with mode 0600, then
 * the certificate. Files that exist are replaced. The caller syncs the directory.
 */
#ifndef TORC_ROUTER_TLS_ISSUE_H
#define TORC_ROUTER_TLS_ISSUE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/base/status.h"
#include "router/tls/text.h"

struct tls_issue_files {
    const char *cert_file, *key_file;
};

/* `name` has at most 64 bytes. TORC_INVALID: it is wrong. TORC_IO: a file cannot be written. `text`
 * then says what is wrong. */
enum torc_status tls_issue_authority(const struct tls_issue_files *files, const char *name,
                                     uint32_t days, char text[TLS_TEXT_SIZE]) TORC_MUST_CHECK;

/* Makes a new key, and a certificate for `hosts`: names and IP addresses, at least one, followed by
 * NULL. Fails as above. TORC_INVALID also: the authority's files are wrong. */
enum torc_status tls_issue_server(const struct tls_issue_files *files,
                                  const struct tls_issue_files *authority, const char *const *hosts,
                                  uint32_t days, char text[TLS_TEXT_SIZE]) TORC_MUST_CHECK;

struct tls_issue_texts {
    struct base_builder cert, key;
};
struct tls_issue_texts tls_issue_texts_empty(void);
void tls_issue_texts_fini(struct tls_issue_texts *texts); /* Wipes the key. */

/* As tls_issue_server, but appends the PEM texts, and writes no file. */
enum torc_status tls_issue_server_texts(const struct tls_issue_files *authority,
                                        const char *const *hosts, uint32_t days,
                                        char text[TLS_TEXT_SIZE],
                                        struct tls_issue_texts *out) TORC_MUST_CHECK;

/* Whether these functions have made the certificate, with the first CA in `ca_cert_file`. Only then can
 * they make its equal again. False also if a file cannot be read. */
bool tls_issue_has_made(const char *cert_file, const char *ca_cert_file);

#endif /* TORC_ROUTER_TLS_ISSUE_H */
