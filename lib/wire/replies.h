/*
 * lib/wire/replies -- the errors of Redis commands that stand for a code (replies.def).
 */
#ifndef TORC_LIB_WIRE_REPLIES_H
#define TORC_LIB_WIRE_REPLIES_H

#include "lib/base/bytes.h"

#define WIRE_REFUSAL_TEXT "ERR refused: "

/* The advice with which an error may end. */
#define WIRE_ENDING_TRY_AGAIN   "; try again, and see torc-admin status"
#define WIRE_ENDING_RAISE_LIMIT "; `torc-admin limits` raises the limit"

#define REFUSAL REPLY
enum wire_reply {
    WIRE_REPLY_OTHER,
#define REPLY(name, ...) WIRE_REPLY_##name,
#include "lib/wire/replies.def"
#undef REPLY
    WIRE_REPLY_COUNT
};

/* The text of a row, or the reason of a REFUSAL. It is an array, so that the compiler checks it as a format. */
#define WIRE_REPLY(name)                 wire_reply_##name
#define REPLY(name, status, limit, text) static const char wire_reply_##name[] = text;
#include "lib/wire/replies.def"
#undef REPLY
#undef REFUSAL

/* Takes an error without its '-'. Only its beginning counts, since the rest may quote the client's words. */
enum wire_reply wire_reply_decode(struct base_bytes error);

#endif /* TORC_LIB_WIRE_REPLIES_H */
