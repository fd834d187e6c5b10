/*
 * lib/wire/troubles -- the codes by which a node says why it does not work, refuses a change, or waits (troubles.def).
 *
 * A message has the sentence too, for logs and for tools that do not know the code. torc-admin words a code that it
 * knows itself, so that the commands in the advice get the options of its run.
 */
#ifndef TORC_LIB_WIRE_TROUBLES_H
#define TORC_LIB_WIRE_TROUBLES_H

#include <stddef.h>
#include <stdint.h>

#define WIRE_SUPERSEDED_TEXT "the cluster is closed, because its standby was promoted"

enum wire_trouble {
#define TROUBLE(name, ...) WIRE_TROUBLE_##name,
#include "lib/wire/troubles.def"
#undef TROUBLE
    WIRE_TROUBLE_COUNT
};

/* A code with its arguments. It stands beside a sentence, and is all zero if that has no row. */
struct wire_reason {
    uint32_t code;        /* An enum wire_trouble, or the code of a later version. */
    uint32_t detail_size; /* The sentence begins with so many bytes of the sender's own words. */
    uint64_t subject;
};

/* Returns the text of a row that takes no subject (static memory). */
const char *wire_trouble_text(enum wire_trouble trouble);
/* Returns the row whose text lies at this very address, or NONE. So a function that refuses with static texts needs no
 * second result for the few that have a code. */
enum wire_trouble wire_trouble_at(const char *text);

/* Whether this version knows the code, and its row advises a command. */
bool wire_trouble_has_command(uint32_t code);

/* Appends the command that has these words after "torc-admin". */
typedef void wire_command_writer(char *text, size_t size, const char *words);
/* Appends the row's text to the sender's own words, which may be empty. */
struct wire_reason wire_trouble_append(char *text, size_t size, enum wire_trouble trouble,
                                       uint64_t subject);
/* The same with another form of the commands. */
struct wire_reason wire_trouble_append_with(char *text, size_t size, enum wire_trouble trouble,
                                            uint64_t subject, wire_command_writer *write);

/* Sets the code and the text in a StatusReply or a ReplicaStatus. */
#define WIRE_TROUBLE_SET(status, code)                                                             \
    ((status)->trouble = (char *)(uintptr_t)wire_trouble_text((status)->trouble_code = (code)))

/* These put a reason into a message that has the three fields for it, and take it out. */
#define WIRE_REASON_SET(message, reason)                                                           \
    ((message)->trouble_code = (reason).code,                                                      \
     (message)->trouble_detail_size = (reason).detail_size,                                        \
     (message)->trouble_subject = (reason).subject)
#define WIRE_REASON_OF(message)                                                                    \
    ((struct wire_reason){(message)->trouble_code, (message)->trouble_detail_size,                 \
                          (message)->trouble_subject})

#endif /* TORC_LIB_WIRE_TROUBLES_H */
