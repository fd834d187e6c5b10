/*
 * lib/net/key -- key pairs of CURVE, ZeroMQ's encryption, and the files that hold them.
 *
 * People see a key as 64 hexadecimal digits. ZeroMQ's own Z85 has characters that shells and YAML read as
 * syntax.
 */
#ifndef TORC_LIB_NET_KEY_H
#define TORC_LIB_NET_KEY_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

enum {
    NET_KEY_SIZE = 32,
    NET_KEY_TEXT_SIZE = 2 * NET_KEY_SIZE + 1,
    NET_KEY_ERROR_SIZE = 512,
};

struct net_key { /* The public half of a pair. */
    uint8_t bytes[NET_KEY_SIZE];
};

struct net_key_pair {
    struct net_key public_half;
    uint8_t secret[NET_KEY_SIZE];
};

struct net_key_pair net_key_pair_new(void);
bool net_key_equal(const struct net_key *a, const struct net_key *b);

/* Returns buffer. */
const char *net_key_text(const struct net_key *key, char buffer[NET_KEY_TEXT_SIZE]);
/* False: the text is not 64 hexadecimal digits. */
bool net_key_read(const char *text, struct net_key *ret_key);

/* Reads the content of a key file. False: it is none, and `error` says why without quoting it. */
bool net_key_pair_parse(struct base_bytes content, char error[NET_KEY_ERROR_SIZE],
                        struct net_key_pair *ret_pair);

/* For these two, `error` names the file and says what is wrong, unless the status is TORC_OK.
 * TORC_NOT_FOUND. TORC_INVALID: it is no key file, or others than its owner have access. TORC_IO. */
enum torc_status net_key_file_read(const char *path, char error[NET_KEY_ERROR_SIZE],
                                   struct net_key_pair *ret_pair) TORC_MUST_CHECK;
/* Makes a file with mode 0600, whole or not at all, and syncs it. TORC_EXISTS: it never replaces one.
 * TORC_IO. */
enum torc_status net_key_file_write(const char *path, const struct net_key_pair *pair,
                                    char error[NET_KEY_ERROR_SIZE]) TORC_MUST_CHECK;

#endif /* TORC_LIB_NET_KEY_H */
