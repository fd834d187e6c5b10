#include "router/libtorc/value.h"

#include <criterion/criterion.h>
#include <math.h>
#include <string.h>

#include "lib/wire/replies.h"

static struct torc_reply *reply_of(const char *resp, struct libtorc_replied replied)
{
    replied.resp = base_bytes_text(resp);
    replied.size_max = replied.size_max != 0 ? replied.size_max : SIZE_MAX;
    return libtorc_reply_of_resp(&replied);
}

/* Each type of RESP3 has its kind, and a copy points only into itself. */
Test(libtorc_value, values_have_types)
{
    struct torc_reply *first =
        reply_of("*6\r\n%1\r\n$2\r\n\r\n\r\n~1\r\n:-7\r\n,1.5\r\n,-inf\r\n_\r\n"
                 "=6\r\ntxt:hi\r\n$0\r\n\r\n",
                 (struct libtorc_replied){0});
    struct torc_reply *reply = torc_reply_copy(first);
    torc_reply_free(first);
    const struct torc_value *items = torc_reply_value(reply)->items;
    cr_assert(torc_reply_value(reply)->count == 6 && torc_reply_count(reply) == 0);
    cr_assert(items[0].kind == TORC_VALUE_MAP && items[0].count == 2);
    cr_assert_str_eq(items[0].items[0].bytes.data, "\r\n");
    cr_assert(items[0].items[1].kind == TORC_VALUE_SET && items[0].items[1].items[0].integer == -7);
    cr_assert(items[1].kind == TORC_VALUE_DOUBLE && items[1].real == 1.5 &&
              items[2].real == -INFINITY);
    cr_assert(items[3].kind == TORC_VALUE_NULL && items[3].bytes.data == NULL);
    cr_assert_str_eq(items[4].bytes.data, "hi");
    cr_assert_str_eq(items[5].bytes.data, "");
    torc_reply_free(reply);
}

/* The status and the outcome follow from the reply and from what nodes have said. */
Test(libtorc_value, errors_have_outcomes)
{
    static const struct {
        const char *resp;
        struct libtorc_replied replied;
        enum torc_status status;
        enum torc_outcome outcome;
        const char *text;
    } rows[] = {
        {"-WRONGTYPE x\r\n", {.writes = true}, TORC_INVALID, TORC_DID_NOT_HAPPEN, "WRONGTYPE x"},
        {"-TIMEOUT x\r\n", {.writes = true}, TORC_TIMEOUT, TORC_DID_NOT_HAPPEN, "TIMEOUT x"},
        {"-UNKNOWN x\r\n", {.refusal = TORC_FULL}, TORC_UNKNOWN, TORC_OUTCOME_UNKNOWN, "UNKNOWN x"},
        {"-MISCONF x\r\n", {.refusal = TORC_FULL}, TORC_FULL, TORC_DID_NOT_HAPPEN, "MISCONF x"},
        {"-LOADING x\r\n", {.writes = true}, TORC_LOADING, TORC_DID_NOT_HAPPEN, "LOADING x"},
        {"-UNBLOCKED x\r\n", {.writes = true}, TORC_CLOSED, TORC_DID_NOT_HAPPEN, "UNBLOCKED x"},
        {"+OK\r\n+QUEUED\r\n_\r\n", {.is_exec = true}, TORC_CONDITION, TORC_DID_NOT_HAPPEN, NULL},
        {"+OK\r\n-ERR x\r\n-EXECABORT y\r\n",
         {.is_exec = true},
         TORC_INVALID,
         TORC_DID_NOT_HAPPEN,
         "ERR x"},
        {"+OK\r\n*2\r\n+OK\r\n-ERR x\r\n", {.is_exec = true}, TORC_OK, TORC_HAPPENED, "ERR x"},
        {"*1\r\n:1\r\n", {.size_max = 60}, TORC_TOO_LARGE, TORC_DID_NOT_HAPPEN, NULL},
        {"*1\r\n:1\r\n", {.size_max = 60, .writes = true}, TORC_OK, TORC_HAPPENED, ""},
        {"*2\r\n:1\r\n", {.writes = true}, TORC_MALFORMED, TORC_OUTCOME_UNKNOWN, NULL},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct torc_reply *reply = reply_of(rows[i].resp, rows[i].replied);
        cr_assert_eq(torc_reply_status(reply), rows[i].status, "row %zu", i);
        cr_assert_eq(torc_reply_outcome(reply), rows[i].outcome, "row %zu", i);
        cr_assert(rows[i].text == NULL || strcmp(torc_reply_text(reply), rows[i].text) == 0);
        cr_assert_eq(torc_reply_value(reply)->kind == TORC_VALUE_ERROR, rows[i].status != TORC_OK);
        torc_reply_free(reply);
    }
}

Test(libtorc_value, an_error_tells_its_limit)
{
    static const struct {
        const char *resp;
        enum torc_status refusal;
        enum libtorc_limit limit;
    } rows[] = {
        {"+OK\r\n", TORC_OK, LIBTORC_NO_LIMIT},
        {"-ERR no such key_size_max\r\n", TORC_OK, LIBTORC_NO_LIMIT},
        {"-ERR too many vertices: the limit is 65536\r\n", TORC_OK, LIBTORC_NO_LIMIT},
        {"-ERR key is too large: 70 bytes, the limit key_size_max is 64\r\n", TORC_OK,
         LIBTORC_KEY_LIMIT},
        {"-ERR string exceeds maximum allowed size (string_size_max)\r\n", TORC_OK,
         LIBTORC_STRING_LIMIT},
        {"-ERR refused: a stored value is larger\r\n", TORC_TOO_LARGE, LIBTORC_VALUE_LIMIT},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct torc_reply *reply =
            reply_of(rows[i].resp, (struct libtorc_replied){.refusal = rows[i].refusal});
        cr_assert_eq(libtorc_reply_limit(reply), rows[i].limit, "row %zu", i);
        torc_reply_free(reply);
    }
}

/* Writes the row as a router does, with and without the place that a script appends. */
static void row_check(enum wire_reply code, const char *format, enum torc_status status,
                      enum libtorc_limit limit)
{
    for (int in_script = 0; in_script < 2; in_script++) {
        char resp[1024] = "-", *at = resp + 1;
        for (const char *from = format; *from != '\0'; from++) {
            at = *from == '%' ? stpcpy(at, "1234") : mempcpy(at, from, 1);
            from = *from == '%' ? strchr(from, 'u') : from;
        }
        (void)stpcpy(at, in_script ? " script: 0f, on @user_script:1.\r\n" : "\r\n");
        const enum torc_status refusal =
            limit == LIBTORC_TRANSACTION_LIMIT && in_script ? status : TORC_OK;
        struct torc_reply *reply = reply_of(resp, (struct libtorc_replied){.refusal = refusal});
        cr_assert_eq(wire_reply_decode(base_bytes_text(torc_reply_text(reply))), code, "%s", resp);
        cr_assert_eq(torc_reply_status(reply), status, "%s", resp);
        cr_assert_eq(libtorc_reply_limit(reply), limit, "%s", resp);
        torc_reply_free(reply);
    }
}

/* No row hides a later one. */
Test(libtorc_value, each_row_of_the_errors_comes_back)
{
#define REPLY(name, status, limit, text)                                                           \
    row_check(WIRE_REPLY_##name, text, TORC_##status, LIBTORC_##limit##_LIMIT);
#define REFUSAL(name, status, limit, text)                                                         \
    row_check(WIRE_REPLY_##name, WIRE_REFUSAL_TEXT text, TORC_##status, LIBTORC_##limit##_LIMIT);
#include "lib/wire/replies.def"
    row_check(WIRE_REPLY_OTHER, "ERR too many cats", TORC_INVALID, LIBTORC_NO_LIMIT);
    row_check(WIRE_REPLY_OTHER, "ERR unknown command 'ERR No such client'", TORC_INVALID,
              LIBTORC_NO_LIMIT);
}

/* These are the bytes that nodes and routers of version 0.23.2 send. */
Test(libtorc_value, errors_of_the_last_release_keep_their_codes)
{
    row_check(WIRE_REPLY_LONG_STRING,
              "ERR the string has grown beyond value_size_max, so commands can use only its bits "
              "and ranges; read it with GETRANGE, at most value_size_max bytes at a time",
              TORC_INVALID, LIBTORC_VALUE_LIMIT);
    row_check(WIRE_REPLY_LONG_PRODUCER_ID,
              "ERR a producer ID or an idempotent ID may have at most 65536 bytes", TORC_TOO_LARGE,
              LIBTORC_NO_LIMIT);
    row_check(WIRE_REPLY_MANY_VERTICES, "ERR too many vertices: the limit is 65536", TORC_TOO_LARGE,
              LIBTORC_NO_LIMIT);
}

/* No part of a reply is taken for a whole one, and nothing is read behind its end. */
Test(libtorc_value, a_cut_reply_is_malformed)
{
    static const char whole[] = "%1\r\n$3\r\nkey\r\n*2\r\n=5\r\ntxt:a\r\n,2\r\n";
    for (size_t size = 0; size < strlen(whole); size++) {
        void *cut = memcpy(malloc(size + (size == 0)), whole, size);
        struct torc_reply *reply = libtorc_reply_of_resp(
            &(struct libtorc_replied){.resp = base_bytes_of(cut, size), .size_max = SIZE_MAX});
        cr_assert_eq(torc_reply_status(reply), TORC_MALFORMED, "%zu bytes", size);
        torc_reply_free(reply);
        free(cut);
    }
}
