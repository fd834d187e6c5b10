/*
 * tests/cluster/lib/known -- decides whether two replies to a command are equal. Lists the few
 * differences from Redis that docs/reference/commands.md names, each with commands that show it.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_KNOWN_H
#define TORC_TESTS_CLUSTER_LIB_KNOWN_H

#include "lib/base/bytes.h"
#include "tests/cluster/lib/grammar.h"

struct known {
    const char *
        command; /* Pattern of the names of rows. It may begin with a mark of servers (grammar_table.h). */
    /* Patterns of the replies, for fnmatch. "~": two nearly equal numbers. "<": torc's integer is
     * lower. "#": as many elements, or one each. */
    const char *torc, *redis;
    double number_min;   /* Only if a word of the command is at least so far from 0. */
    bool harmless;       /* The keys and the connection are in the same state afterwards. */
    const char *witness; /* Lines of commands. The replies to the last one nearly always differ. */
};

struct known_part {
    const struct known *rows;
    size_t count;
};

/* The differences of newer commands stand beside their grammars. */
extern const struct known_part known_fields, known_streams, known_newer;

/* Returns entry `i` of all parts, or NULL behind the last. */
const struct known *known_at(size_t i);
/* Returns the entry that explains the difference, or NULL. */
const struct known *known_of(const struct grammar_command *command, struct base_bytes torc,
                             struct base_bytes redis);
/* Returns true if the replies fit the entry's patterns. */
bool known_explains(const struct known *known, struct base_bytes torc, struct base_bytes redis);
/* Returns true if two bulk replies are numbers that differ only by rounding. `size` is the
 * magnitude of the operands. */
bool known_nearly(struct base_bytes torc, struct base_bytes redis, long double size);
bool known_is_nil(struct base_bytes reply);
/* Whether only one of the servers counts the command as a change of a watched key. */
bool known_watch_differs(const struct grammar *grammar);
/*
 * Returns true if the replies are equal in the way that the grammar demands. In torc, a consumer may have been seen up
 * to `unseen_ms` earlier: it notes a read that finds nothing only once per 5 s (docs/reference/data-types.md).
 */
bool known_same(const struct grammar *grammar, struct base_bytes torc, struct base_bytes redis,
                uint64_t unseen_ms);

#endif /* TORC_TESTS_CLUSTER_LIB_KNOWN_H */
