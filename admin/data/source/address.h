/*
 * admin/data/source/address -- says where a Redis or Valkey is, and how to log in there.
 *
 *     redis://[USER@]HOST[:PORT]      rediss://[USER@]HOST[:PORT] for TLS      an IPv6 address is [::1]
 *
 * A password comes from a file, from the environment or from the terminal. An address must not have one,
 * because other users of the machine can read arguments.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_ADDRESS_H
#define TORC_ADMIN_DATA_SOURCE_ADDRESS_H

#include <stdint.h>
#include <stdio.h>

#include "admin/cli/options.h"

#define ADMIN_SOURCE_PASSWORD_VARIABLE "TORC_SOURCE_PASSWORD"

enum {
    ADMIN_SOURCE_HOST_SIZE = 256,
    ADMIN_SOURCE_USER_SIZE = 256,
    ADMIN_SOURCE_PASSWORD_SIZE = 4096, /* The tokens of hosted services are long. */
    ADMIN_SOURCE_NAME_SIZE = ADMIN_SOURCE_HOST_SIZE + 32,
};

struct admin_source_options { /* NULL or false: not given. */
    const char *password_file;
    bool asks_password;
    const char *ca_cert_file, *cert_file, *key_file, *tls_name;
};

/* clang-format off */
#define ADMIN_SOURCE_OPTIONS(given)                                                                \
    ADMIN_TEXT_OPTION("--source-password-file", "FILE",                                            \
        "has the password for the address (or set " ADMIN_SOURCE_PASSWORD_VARIABLE ")",            \
        &(given).password_file),                                                                   \
    ADMIN_FLAG_OPTION("--source-ask-password",                                                     \
        "ask for that password at the terminal", &(given).asks_password),                          \
    ADMIN_TEXT_OPTION("--source-ca", "FILE",                                                       \
        "rediss://: the CA of the source's certificate (the system's CAs)",                        \
        &(given).ca_cert_file),                                                                    \
    ADMIN_TEXT_OPTION("--source-cert", "FILE",                                                     \
        "rediss://: a client certificate, if the source wants one", &(given).cert_file),           \
    ADMIN_TEXT_OPTION("--source-key", "FILE",                                                      \
        "rediss://: the key of that certificate", &(given).key_file),                              \
    ADMIN_TEXT_OPTION("--source-tls-name", "NAME",                                                 \
        "rediss://: the name in the source's certificate (the address's host)",                    \
        &(given).tls_name)
/* clang-format on */

struct tls_client_context;

/* It may be copied. A copy is valid until the original is closed. */
struct admin_source {
    char host[ADMIN_SOURCE_HOST_SIZE]; /* Without brackets. */
    uint16_t port;
    char name[ADMIN_SOURCE_NAME_SIZE]; /* "rediss://host:6379", for messages. It has no secret. */
    char user[ADMIN_SOURCE_USER_SIZE]; /* Empty: the default user. */
    char password[ADMIN_SOURCE_PASSWORD_SIZE]; /* Empty: none. */
    struct tls_client_context *tls;            /* NULL: plain TCP. */
    /* The name that the certificate must have: --source-tls-name, or the host of the address. A server that
     * admin_source_move has named may have its own host instead. */
    char tls_name[ADMIN_SOURCE_HOST_SIZE];
    bool has_moved;
};

/* Whether an argument is meant as an address, and not as a file: it has "://" or an "@" behind a ":".
 * A message must never repeat such an argument, because it may contain a password. */
bool admin_source_is_address(const char *text);

/* Reads the address, the password and the files for TLS, and connects to nothing. Returns 0, or 2 after it
 * has printed what is wrong. Overwrites a password in `address`, so that `ps` no longer shows it. */
int admin_source_open(struct admin_source *source, char *address,
                      const struct admin_source_options *options);
/* Also erases the password. Harmless for a source that is all zero, or that did not open. */
void admin_source_close(struct admin_source *source);

/* Writes the options with which another command can log in alike, in any directory. Each begins with a blank. */
void admin_source_options_write(const struct admin_source_options *options, FILE *out);

/* Makes the source name another server, with the same user, password and TLS files. False: the host is no
 * name and no IP address, or the port is out of range. The source is then unchanged. */
bool admin_source_move(struct admin_source *source, const char *host, uint64_t port);

#endif /* TORC_ADMIN_DATA_SOURCE_ADDRESS_H */
