/*
 * tests/cluster/lib/grammar -- makes random commands for every row of the router's table. Each row
 * has a grammar with words that the command accepts, words that are nearly right, and wrong ones.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_GRAMMAR_H
#define TORC_TESTS_CLUSTER_LIB_GRAMMAR_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/prng.h"
#include "router/command/command.h"
#include "tests/cluster/lib/redis.h"

/* How the replies of torc and Redis to a command are compared. */
enum grammar_reply {
    GRAMMAR_SAME, /* Equal bytes. */
    GRAMMAR_TIME, /* Integers that depend on a clock may differ by a few seconds, also in arrays. */
    GRAMMAR_UNORDERED, /* Arrays may have any order. */
    GRAMMAR_STREAM,    /* Times in the reply may differ by a few seconds, and sizes of trees. */
    GRAMMAR_ERRORS,    /* Errors must be equal. Other replies need only the same type. */
    GRAMMAR_CLOSES,    /* As GRAMMAR_SAME. Then the connection ends. */
};

enum grammar_use {
    GRAMMAR_ANY,   /* Uses only the keys of one lane, so other lanes can run. */
    GRAMMAR_ALONE, /* Reads or changes all keys or scripts, so no other lane may run. */
    GRAMMAR_EXACT, /* Never add, drop or change words: the result could harm redis-server. */
    GRAMMAR_NEVER, /* Not run. `words` has the reason. */
};

struct grammar {
    const char *name; /* Name of the row. */
    const char *words;
    enum grammar_reply reply;
    enum grammar_use use;
};

enum {
    GRAMMAR_WORDS_MAX = 40,
    GRAMMAR_TEXT_MAX = 6144,
    GRAMMAR_KEYS = 6,
    GRAMMAR_ALL_KEYS = GRAMMAR_KEYS + 4, /* With those of %F and %K. */
    GRAMMAR_FILLED_KEYS = 3,
    GRAMMAR_DATABASES = 3
};

/* A theme says what a lane mostly does in one epoch. */
struct grammar_theme {
    unsigned lane;
    enum redis_kind server;
    const char
        *focus; /* Half of the commands are from rows whose names match this pattern. NULL: none. */
    const char *group;  /* The group of commands on one type of collection. NULL: strings. */
    unsigned count;     /* Elements of a filled key. */
    unsigned width;     /* Least size of an element. 0: the elements are integers. */
    bool has_one_score; /* All scores are 0. */
    /* Strings are filled to two pieces, so that routers fetch their ranges. Most offsets are near the border. */
    bool has_large_strings;
};

static inline bool grammar_theme_fills(const struct grammar_theme *theme)
{
    return theme->group != NULL || theme->has_large_strings;
}

/* Many elements at the end of a command. Their words are made when they are needed. */
struct grammar_series {
    char class;
    unsigned first, word_count;
};

struct grammar_command {
    const struct grammar *grammar;
    struct grammar_theme theme;
    struct grammar_series series;
    size_t count, used;
    uint32_t begins[GRAMMAR_WORDS_MAX], sizes[GRAMMAR_WORDS_MAX];
    uint8_t text[GRAMMAR_TEXT_MAX];
};

/* Returns `text` without its mark of servers (grammar_table.h), or NULL if the mark leaves out `server`. */
const char *grammar_for(const char *text, enum redis_kind server);
/* Returns the first grammar of a row, or NULL if it has none. */
const struct grammar *grammar_of(const char *name);
/* Returns the name of a row without a grammar, or of a grammar without a row. NULL: none. */
const char *grammar_missing(void);

/* Counts the words of a series too. */
size_t grammar_word_count(const struct grammar_command *command);
/* A word of a series is valid until the next call. */
struct base_bytes grammar_word(const struct grammar_command *command, size_t i);
void grammar_add(struct grammar_command *command, struct base_bytes word);
/* Writes the name of key `i` in a lane. If the name contains `{}`, all keys of a lane are in one
 * shard. */
void grammar_key(char ret_key[24], unsigned lane, unsigned i);
struct grammar_theme grammar_theme(struct base_prng *prng, unsigned lane);
/* Makes a random command from a random row. Uses rows of GRAMMAR_ALONE only if `alone` is set. */
void grammar_make(struct grammar_command *command, struct base_prng *prng,
                  const struct grammar_theme *theme, bool alone);
/* Make commands that fill a key with the type of the theme or with a large string, and that read all of it. */
void grammar_make_fill(struct grammar_command *command, struct base_prng *prng,
                       const struct grammar_theme *theme, unsigned key);
void grammar_make_read(struct grammar_command *command, struct base_prng *prng,
                       const struct grammar_theme *theme, unsigned key);

#endif /* TORC_TESTS_CLUSTER_LIB_GRAMMAR_H */
