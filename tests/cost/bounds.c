#include "tests/cost/bounds.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/glob.h"
#include "router/command/key/call.h"
#include "router/dispatch/commands.h"
#include "tests/cost/measure.h"
#include "tests/cost/redis.h"

enum { PIECE_SIZE = 64 << 10 };

/* The growth on each axis that a documented complexity allows. A command does not depend on what it does not name. */
static const struct meaning {
    const char *pattern;
    enum cost_growth elements, element_size, string, keys, waiters;
    const char *only_with; /* Unless NULL, the cost of a line without this text is constant. */
    bool keys_only_in_transactions;
    bool piles_up; /* The command adds to the things that it has to look at. */
} meanings[] = {
    {"O(1), and O(N) for a value of N bytes with IFEQ*", .element_size = LINEAR, .string = LINEAR,
     .only_with = " IF"},
    {"O(1)*", .elements = CONSTANT},
    {"O(log N*", .elements = LOGARITHMIC, .element_size = LINEAR},
    {"O(M log N) for*", .elements = LOGARITHMIC, .element_size = LINEAR},
    {"O(N)", .elements = LINEAR, .element_size = LINEAR},
    {"O(N) for the N elements*", .elements = LINEAR, .element_size = LINEAR},
    {"O(N log N) for N prefixes*", .elements = CONSTANT},
    {"O(N log N) for*", .elements = N_LOG_N, .element_size = LINEAR},
    {"O(N) for a value of N bytes", .elements = LINEAR, .element_size = LINEAR, .string = LINEAR},
    {"O(N) for N bytes in all values", .element_size = LINEAR, .string = LINEAR},
    {"O(N\\*M) for values of N and M bytes", .element_size = QUADRATIC, .string = LINEAR},
    {"O(N) for N stored keys*", .keys = LINEAR},
    {"O(M) for M open connections, and O(N) for N stored keys in MULTI or a script", .keys = LINEAR,
     .waiters = LINEAR, .keys_only_in_transactions = true},
    {"O(N+M) for N stored users and M open connections", .waiters = LINEAR},
    {"O(N+M) for * M loaded scripts*", .piles_up = true},
    {"O(N) for N open connections*", .waiters = LINEAR},
    {"O(N) for N active channels", .waiters = LINEAR},
    /* These count arguments, or things of which all worlds have equally many. */
    {"O(N) for a range of N bytes", .elements = CONSTANT},
    {"O(N) for N bytes *", .elements = CONSTANT},
    {"O(N) for N fields", .elements = CONSTANT},
    {"O(N) for N entries returned", .elements = CONSTANT},
    {"O(N) for N *scripts", .elements = CONSTANT},
    {"O(N*) for N receivers*", .elements = CONSTANT},
    {"O(N) for N given *", .elements = CONSTANT},
    {"O(N) for N * commands", .elements = CONSTANT},
    {"O(N) for N paused clients", .elements = CONSTANT},
    {"That of the subcommand", .elements = CONSTANT},
    {"The sum over the queued commands", .elements = CONSTANT},
    {"Depends on *", .elements = CONSTANT},
};

/* A second sentence says why the command costs more than in Redis. */
static const char *reason_of(const struct router_command *command)
{
    return strstr(command->complexity, ". ");
}

static const struct meaning *meaning_of(const struct router_command *command)
{
    struct base_bytes text = base_bytes_text(command->complexity);
    if (reason_of(command) != NULL)
        text.size = (size_t)(reason_of(command) - command->complexity);
    for (size_t i = 0; i < sizeof(meanings) / sizeof(meanings[0]); i++) {
        if (base_glob_match(base_bytes_text(meanings[i].pattern), text))
            return &meanings[i];
    }
    fprintf(stderr, "bounds.c has no meaning for %s: %s\n", command->name, command->complexity);
    TORC_ASSERT(false);
    return NULL;
}

/* The reference says that these errors come after the whole string was read. */
static bool has_refused_content(const struct cost_case *of)
{
    return of->axis == COST_STRING && (strstr(of->error, "value is not an integer") != NULL ||
                                       strstr(of->error, "value is not a valid float") != NULL ||
                                       strstr(of->error, "not a valid HyperLogLog") != NULL);
}

static enum cost_growth growth_of(const struct cost_case *of)
{
    if (of->error != NULL && has_refused_content(of))
        return LINEAR;
    if (of->error != NULL && strstr(of->error, "-WRONGTYPE") == of->error)
        return CONSTANT;
    const struct meaning *meaning = meaning_of(of->command);
    const enum cost_growth growths[] = {meaning->elements,
                                        meaning->element_size,
                                        meaning->string,
                                        meaning->string > LOGARITHMIC ? meaning->string
                                                                      : LOGARITHMIC,
                                        meaning->elements,
                                        meaning->keys,
                                        meaning->waiters,
                                        LINEAR,
                                        meaning->piles_up ? QUADRATIC : LINEAR};
    enum cost_growth growth = growths[of->axis] == AS_DOCUMENTED ? CONSTANT : growths[of->axis];
    if (meaning->only_with != NULL && of->row->line != NULL && of->axis < COST_ARGUMENTS &&
        strstr(of->row->line, meaning->only_with) == NULL)
        return CONSTANT;
    if (meaning->keys_only_in_transactions && of->axis == COST_KEYS && of->mode < COST_IN_MULTI)
        return CONSTANT;
    enum cost_growth promised = of->axis == COST_ELEMENTS  ? of->row->elements
                                : of->axis == COST_KEYS    ? of->row->keys
                                : of->axis == COST_WAITERS ? of->row->waiters
                                                           : AS_DOCUMENTED;
    if (promised != AS_DOCUMENTED) {
        TORC_ASSERT(promised < growth);
        return promised;
    }
    /* A script gets the ends of its declared collections. The axis `string` has no such excuse. */
    if (of->axis == COST_ELEMENT_SIZE && growth < LINEAR && of->mode == COST_IN_SCRIPT)
        return LINEAR;
    return growth;
}

bool cost_row_reads_all(const struct cost_row *row, const struct router_command *command)
{
    return growth_of(&(struct cost_case){row, command, .axis = COST_ELEMENTS}) >= LINEAR ||
           growth_of(&(struct cost_case){row, command, COST_KEYS, .mode = COST_IN_SCRIPT}) >=
               LINEAR;
}

/* Whether each command of the case waits for the one before, as router/README.md says. */
static bool runs_one_by_one(const struct cost_case *of)
{
    const struct router_command *command = of->command;
    return of->axis == COST_REPETITIONS &&
           (command->walk != NULL ||
            (of->mode == COST_PIPELINED &&
             (of->row->is_serial || command->begin != NULL || command->code != NULL ||
              (command->flags & ROUTER_FLAG_BLOCKING) != 0)));
}

/* A round costs a trip over the network. So rounds may grow only with the levels of a tree, and with the
 * bytes that fill a message, however the work may grow. A router also holds requests back while the disk has
 * enough work (router/courier/window.h), and a trip costs little beside DISK_MS_PER_ROUND. */
static uint64_t rounds_bound(const struct cost_case *of, const struct cost_counts counts[2])
{
    enum { SPARE_ROUNDS = 6, BYTES_PER_ROUND = 1 << 20, DISK_MS_PER_ROUND = 50 };
    uint64_t rounds = counts[0].of[COST_ROUNDS];
    bool walks_in_steps = of->axis == COST_KEYS && growth_of(of) == LINEAR;
    return (runs_one_by_one(of) || walks_in_steps ? 15 : 2) * rounds + SPARE_ROUNDS +
           counts[1].message_bytes / BYTES_PER_ROUND + counts[1].disk_ms / DISK_MS_PER_ROUND;
}

uint64_t cost_case_bound(const struct cost_case *of, enum cost_meter meter,
                         const struct cost_counts counts[2])
{
    /* Each factor lies between that of its growth and that of the next worse power of N. */
    static const double factors[] = {
        [CONSTANT] = 1.5, [LOGARITHMIC] = 3, [LINEAR] = 25, [N_LOG_N] = 40, [QUADRATIC] = 200};
    /* A tree may have a level more, and a key may be in another page. */
    static const uint64_t spares[] = {[COST_DISK_ROUNDS] = 6,
                                      [COST_ROWS] = 24,
                                      [COST_BYTES] = 32 << 10,
                                      [COST_ROUTER_WORK] = 3000,
                                      [COST_NODE_WORK] = 20000};
    if (meter == COST_ROUNDS)
        return rounds_bound(of, counts);
    double factor = factors[growth_of(of)];
    /* No complexity counts the bytes that a client sends and gets, as for a GET of a large value. */
    if (counts[1].client_bytes > 3 * counts[0].client_bytes && factor < factors[LINEAR])
        factor = factors[LINEAR];
    /* From some number of elements on, the router does the work of the shard. */
    uint64_t base = counts[0].of[meter];
    if (meter == COST_ROUTER_WORK && of->axis >= COST_ARGUMENTS &&
        router_command_has(of->command, COLLECTION_BOUNDED))
        base += counts[0].of[COST_NODE_WORK];
    /* A change of a large string reads and writes a piece of it, which may be fuller at 10 N. */
    uint64_t piece =
        meter == COST_BYTES && (of->axis == COST_ELEMENT_SIZE || of->axis == COST_STRING)
            ? 2 * PIECE_SIZE
            : 0;
    /* A write may delete each piece of the string. */
    uint64_t deletions = meter == COST_ROWS && of->axis == COST_STRING &&
                                 (of->command->flags & ROUTER_FLAG_WRITE) != 0
                             ? cost_case_sizes(of, true /* is_large */).string_size / PIECE_SIZE
                             : 0;
    return (uint64_t)(factor * (double)base) + spares[meter] + piece + deletions;
}

size_t cost_reasons_check(void)
{
    static const struct cost_row any_row;
    static const enum cost_axis axes[] = {COST_ELEMENTS, COST_STRING, COST_KEYS};
    size_t failures = 0;
    for (const struct router_command *command = router_commands.rows;
         command < router_commands.rows + router_commands.count; command++) {
        const char *axis = NULL;
        bool has_no_elements = strstr("string bitmap hyperloglog", command->group) != NULL;
        for (size_t i = has_no_elements; i < sizeof(axes) / sizeof(axes[0]); i++) {
            if (growth_of(&(struct cost_case){&any_row, command, axes[i],
                                              .mode = COST_IN_SCRIPT}) >= LINEAR &&
                !cost_redis_grows(command->name, axes[i]))
                axis = cost_axis_names[axes[i]];
        }
        if (axis == NULL || reason_of(command) != NULL)
            continue;
        printf(
            "FAILED %s: its complexity grows with the %s, unlike in Redis, and gives no reason\n",
            command->name, axis);
        failures++;
    }
    return failures;
}
