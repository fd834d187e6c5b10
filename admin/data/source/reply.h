/*
 * admin/data/source/reply -- reads a server's replies in RESP2, and the lines of INFO. Pure.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_REPLY_H
#define TORC_ADMIN_DATA_SOURCE_REPLY_H

#include "admin/cli/text.h"
#include "lib/base/bytes.h"
#include "router/resp/token.h"

enum admin_source_reply_type {
    ADMIN_SOURCE_STATUS,
    ADMIN_SOURCE_ERROR,
    ADMIN_SOURCE_INTEGER,
    ADMIN_SOURCE_BULK,
    ADMIN_SOURCE_NULL,
    ADMIN_SOURCE_ARRAY,
};

/* Borrows the bytes that it was read from. */
struct admin_source_reply {
    enum admin_source_reply_type type;
    struct base_bytes text;  /* Only a status, an error or a bulk string has one. */
    int64_t number;          /* An integer, or how many items of an array are left. */
    struct base_bytes items; /* These items, for admin_source_reply_next. */
};

/* Remembers how much of a reply was checked, so that one that arrives in pieces costs linear time. It is all
 * zero before a reply, and again after a whole one. */
struct admin_source_scan {
    size_t at;
    uint64_t values_left;
};

/* Reads the reply at the beginning of `input`. After PARTIAL, call again with more bytes behind the same
 * ones. After WHOLE, *ret_used is the reply's size. Allocates nothing, and does not recurse. */
enum router_token_result admin_source_reply_read(struct admin_source_scan *scan,
                                                 struct base_bytes input,
                                                 struct admin_source_reply *ret_reply,
                                                 size_t *ret_used);

/* Takes the first item off an array. False: none is left, or the reply is no array. */
bool admin_source_reply_next(struct admin_source_reply *array, struct admin_source_reply *ret_item);
/* Returns a field of an array of names and values. A missing one is ADMIN_SOURCE_NULL, and has no text. */
struct admin_source_reply admin_source_reply_field(struct admin_source_reply map,
                                                   const char *field);

/* ---- INFO, whose lines are "name:value" ---- */

/* Takes the first such line off the text. False: none is left. */
bool admin_source_info_next(struct base_bytes *info, struct base_bytes *ret_name,
                            struct base_bytes *ret_value);
/* Returns the value of a line, or no bytes. */
struct base_bytes admin_source_info_text(struct base_bytes info, const char *name);
/* Returns `otherwise` if the line is missing, or has no number from 0 on. */
uint64_t admin_source_info_number(struct base_bytes info, const char *name, uint64_t otherwise);
/* Returns one part of a value such as "keys=3,expires=0", or no bytes. */
struct base_bytes admin_source_info_part(struct base_bytes value, const char *name);
/* Returns 0 if the part is missing, or is no number. */
uint64_t admin_source_info_part_number(struct base_bytes value, const char *name);

/* ---- Texts ---- */

bool admin_source_text_has(struct base_bytes text, const char *part);

/* The errors that Redis tells apart only by their English. */
enum admin_source_error {
    ADMIN_SOURCE_OTHER_ERROR,
    ADMIN_SOURCE_NO_COMMAND, /* The first that is looked for, since this error quotes the arguments. */
    ADMIN_SOURCE_KEYS_DENIED,
    ADMIN_SOURCE_CLIENTS_FULL,
    ADMIN_SOURCE_NO_PASSWORD,
    ADMIN_SOURCE_FAILING_OVER,
    ADMIN_SOURCE_SAVE_FAILED,
    ADMIN_SOURCE_BAD_ARGUMENTS,
    ADMIN_SOURCE_NO_KEY,
};
enum admin_source_error admin_source_error_of(struct base_bytes text);

enum { ADMIN_SOURCE_SHOWN_SIZE = 256 };
/* Returns a server's bytes for a message: cut short, and with '?' for all but printable ASCII. */
struct admin_text admin_source_show(struct base_bytes text);

#endif /* TORC_ADMIN_DATA_SOURCE_REPLY_H */
