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

#define WIRE_SUPERSEDED_TEXT  "the cluster is closed, because its standby was promoted"
#define WIRE_EXCLUDE_KEY_TEXT "To continue without the key, add --exclude PATTERN. Or stop"
#define WIRE_STOP_SENDERS_TEXT                                                                     \
    " the source's clients from sending such commands, and add --restart, which takes a new "      \
    "snapshot"

/* Programs act on these two phases in the report of an import's follower, so the words are codes and must stay. */
#define WIRE_PHASE_APPLYING "applying"
#define WIRE_PHASE_STOPPED  "stopped"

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

/* A borrowed sentence, with its code if it is the text of a row. */
struct wire_sentence {
    const char *text;
    enum wire_trouble code;
};
#define WIRE_PLAIN(words) ((struct wire_sentence){.text = (words)})
struct wire_sentence wire_sentence_of(enum wire_trouble trouble);
/* These store why a function refuses, and give its status: `return WIRE_REFUSE(ret_why, TORC_FULL, "...")`. */
#define WIRE_REFUSE(ret_why, status, words)       (*(ret_why) = WIRE_PLAIN(words), (status))
#define WIRE_REFUSE_FOR(ret_why, status, trouble) (*(ret_why) = wire_sentence_of(trouble), (status))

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
