#include "lib/wire/troubles.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"

enum { WORDS_SIZE = 96, PIECES_MAX = 5 };

static const char *const texts[] = {
#define COMMAND(words)                          "`torc-admin " words "`"
#define TROUBLE(name, problem, has_advice, ...) __VA_ARGS__,
#include "lib/wire/troubles.def"
#undef COMMAND
#undef TROUBLE
};

/* The same rows in pieces: plain text and the words of a command take turns, and NULL ends them. */
static const char *const pieces[][PIECES_MAX + 1] = {
#define COMMAND(words)                          , words, ""
#define TROUBLE(name, problem, has_advice, ...) {__VA_ARGS__, NULL},
#include "lib/wire/troubles.def"
#undef COMMAND
#undef TROUBLE
};

const char *wire_trouble_text(enum wire_trouble trouble)
{
    TORC_ASSERT(trouble < WIRE_TROUBLE_COUNT);
    return texts[trouble];
}

struct wire_sentence wire_sentence_of(enum wire_trouble trouble)
{
    return (struct wire_sentence){wire_trouble_text(trouble), trouble};
}

bool wire_trouble_has_command(uint32_t code)
{
    return code < WIRE_TROUBLE_COUNT && pieces[code][1] != NULL;
}

#define APPEND(text, size, ...)                                                                    \
    (void)snprintf((text) + strlen(text), (size)-strlen(text), __VA_ARGS__)

static void subject_fill(const char *pattern, unsigned long long subject, char words[WORDS_SIZE])
{
    words[0] = '\0';
    for (const char *at = pattern; *at != '\0'; at++) {
        if (*at == '#')
            APPEND(words, WORDS_SIZE, "%llu", subject);
        else if (*at == '@')
            APPEND(words, WORDS_SIZE, "%016llx", subject);
        else
            APPEND(words, WORDS_SIZE, "%c", *at);
    }
}

struct wire_reason wire_trouble_append_with(char *text, size_t size, enum wire_trouble trouble,
                                            uint64_t subject, wire_command_writer *write)
{
    TORC_ASSERT(trouble < WIRE_TROUBLE_COUNT);
    if (trouble == WIRE_TROUBLE_NONE)
        return (struct wire_reason){0};
    const struct wire_reason reason = {trouble, (uint32_t)strlen(text), subject};
    char words[WORDS_SIZE];
    for (size_t i = 0; pieces[trouble][i] != NULL; i++) {
        if (i % 2 == 0) {
            APPEND(text, size, "%s", pieces[trouble][i]);
        } else {
            subject_fill(pieces[trouble][i], subject, words);
            write(text, size, words);
        }
    }
    return reason;
}

static void write_plainly(char *text, size_t size, const char *words)
{
    APPEND(text, size, "`torc-admin %s`", words);
}

struct wire_reason wire_trouble_append(char *text, size_t size, enum wire_trouble trouble,
                                       uint64_t subject)
{
    return wire_trouble_append_with(text, size, trouble, subject, write_plainly);
}
