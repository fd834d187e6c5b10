/*
 * lib/wire/troubles -- the codes by which a node or a service says why it does not work, refuses a change, or waits.
 *
 *     *ret_why = WIRE_REASON(NO_MAJORITY, shard);    The compiler checks the arguments against the row of troubles.def.
 *
 * A message has the sentence too, for tools that do not know the code. torc-admin words a code that it knows itself,
 * so that the commands in the advice get the options of its run.
 */
#ifndef TORC_LIB_WIRE_TROUBLES_H
#define TORC_LIB_WIRE_TROUBLES_H

#include <inttypes.h>
#include <stddef.h>

#include "lib/base/bytes.h"

#define WIRE_SUPERSEDED_TEXT "the cluster is closed, because its standby was promoted"
#define WIRE_RESTART_TEXT    "add --restart, which empties the cluster and takes a new snapshot"
#define WIRE_PROMOTED_TEXT   "a replica of the source has become a primary"

/* Programs act on these two phases in the report of an import's follower, so the words are codes and must stay. */
#define WIRE_PHASE_APPLYING "applying"
#define WIRE_PHASE_STOPPED  "stopped"

enum wire_trouble {
#define TROUBLE(name, ...) WIRE_TROUBLE_##name,
#include "lib/wire/troubles.def"
    WIRE_TROUBLE_COUNT
};

#define COMMAND(words)                           "`torc-admin " words "`"
#define TROUBLE(name, problem, has_advice, text) static const char wire_row_##name[] = text;
#include "lib/wire/troubles.def"

enum { WIRE_ARGUMENTS_SIZE = 1280, WIRE_SENTENCE_SIZE = 1536 };

struct wire_reason { /* All zero: there is none. What does not fit is cut off. */
    enum wire_trouble code;
    uint32_t size;
    /* Each is text that ends with a zero. Numbers are digits. A cause is its code, followed by its own arguments. */
    char arguments[WIRE_ARGUMENTS_SIZE];
    char text[WIRE_SENTENCE_SIZE]; /* Its commands have no options. */
};

#define WIRE_REASON(name, ...)                                                                     \
    wire_reason_of(WIRE_TROUBLE_##name, wire_row_##name __VA_OPT__(, ) __VA_ARGS__)
/* Passes a reason as the argument for CAUSE in a row. */
#define WIRE_CAUSE(reason) ((const void *)(const struct wire_reason[]){reason})
/* The same for a code that is no constant. The format has the placeholders of its row. */
struct wire_reason wire_reason_of(enum wire_trouble code, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Returns the text of a row without arguments (static memory). For such a row, the enum alone is the reason. */
const char *wire_trouble_text(enum wire_trouble code);
bool wire_trouble_has_command(enum wire_trouble code);

/* Takes any bytes. If the code is unknown, or the arguments do not fit its row, the result has only the sentence. */
struct wire_reason wire_reason_read(const char *sentence, uint32_t code,
                                    struct base_bytes arguments);

/* Appends the command that has these words after "torc-admin". */
typedef void wire_command_writer(char *text, size_t size, const char *words);
/* Writes the sentence of the code with that form of the commands. False: the arguments do not fit the row. */
bool wire_reason_word(const struct wire_reason *reason, wire_command_writer *write, char *text,
                      size_t size);

/* A message has a sentence in FIELD, and FIELD_code and FIELD_arguments beside it. It borrows from the reason. */
#define WIRE_REASON_SET(message, field, reason)                                                    \
    ((message)->field = (char *)(reason)->text, (message)->field##_code = (reason)->code,          \
     (message)->field##_arguments =                                                                \
         (ProtobufCBinaryData){(reason)->size, (uint8_t *)(reason)->arguments})
#define WIRE_TROUBLE_SET(message, field, code)                                                     \
    ((message)->field = (char *)wire_trouble_text((message)->field##_code = (code)))
#define WIRE_REASON_GET(message, field)                                                            \
    wire_reason_read(                                                                              \
        (message)->field, (message)->field##_code,                                                 \
        base_bytes_of((message)->field##_arguments.data, (message)->field##_arguments.len))

/* Why the map refuses a change. That is a static text without arguments, so the results that wait for a write stay small. */
struct wire_sentence {
    const char *text;
    enum wire_trouble code; /* Only a text that advises a command needs one. */
};
#define WIRE_PLAIN(words)   ((struct wire_sentence){.text = (words)})
#define WIRE_SENTENCE(code) ((struct wire_sentence){wire_trouble_text(code), code})
/* These store it, and give the status: `return WIRE_REFUSE(ret_why, TORC_FULL, "...")`. */
#define WIRE_REFUSE(ret_why, status, words)    (*(ret_why) = WIRE_PLAIN(words), (status))
#define WIRE_REFUSE_FOR(ret_why, status, code) (*(ret_why) = WIRE_SENTENCE(code), (status))

#endif /* TORC_LIB_WIRE_TROUBLES_H */
