/*
 * lib/access/codec -- encodes the access record as the message AccessRecord of lib/wire/torc.proto. The same bytes
 * are in the placement group's state, in a node's file, and in the payload of ACCESS. Decoding checks
 * everything.
 */
#ifndef TORC_LIB_ACCESS_CODEC_H
#define TORC_LIB_ACCESS_CODEC_H

#include "lib/access/record.h"
#include "lib/base/builder.h"
#include "lib/base/status.h"
#include "lib/wire/torc.pb-c.h"

enum {
    ACCESS_ENCODED_SIZE_MAX = 2 << 20
}; /* Every record fits, and a change that sets all of one. */

/* Appends the encoded record to `bytes`. */
void access_record_encode(const struct access_record *record, struct base_builder *bytes);
/* Replaces `record`, whatever its version. TORC_MALFORMED: the bytes do not decode, or the record breaks
 * a rule (access_record_flaw). `record` is then unchanged. */
enum torc_status access_record_decode(struct base_bytes bytes,
                                      struct access_record *record) TORC_MUST_CHECK;
/* Does the same with an unpacked message. False: it breaks a rule. */
bool access_record_read(const Torc__Wire__AccessRecord *message, struct access_record *record);

/* The messages borrow the bytes of the key and the user. */
Torc__Wire__AccessKey access_key_message(const struct access_key *key);
Torc__Wire__AccessUser access_user_message(const struct access_user *user);
/* Returns NULL, or what is wrong with the key, for people (static memory). */
const char *access_key_read(const Torc__Wire__AccessKey *message, struct access_key *ret_key);
/* The user borrows the bytes of the message. Nothing is checked. */
struct access_user access_user_read(const Torc__Wire__AccessUser *message);

#endif /* TORC_LIB_ACCESS_CODEC_H */
