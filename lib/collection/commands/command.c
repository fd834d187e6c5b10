#include "lib/collection/commands/command.h"

#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "lib/collection/commands/commands_int.h"

enum {
    ONE_KEY = COLLECTION_ONE_KEY,
    BOUNDED = COLLECTION_BOUNDED,
    RANGE = COLLECTION_RANGE,
    COUNTED = COLLECTION_COUNTED,
    ELEMENTS = COLLECTION_ELEMENTS,
    BLOCKS = COLLECTION_BLOCKS,
    ANNOUNCES = COLLECTION_ANNOUNCES,
    HAS_STAND_IN = COLLECTION_HAS_STAND_IN,
    LEVEL_18 = COLLECTION_LEVEL_18,
    SETS_EXPIRY = COLLECTION_SETS_EXPIRY,
};

static const struct collection_command commands[] = {
#define CALL(name, number, function, arity, effect, traits)                                        \
    [number] = {function, arity, COLLECTION_##effect, traits},
#include "lib/collection/commands/commands.def"
#undef CALL
};

const struct collection_command *collection_command(uint64_t id)
{
    return id > 0 && id < sizeof(commands) / sizeof(commands[0]) ? &commands[id] : NULL;
}

bool collection_command_takes(const struct collection_command *command, size_t arg_count)
{
    return command->arity > 0 ? arg_count == (size_t)command->arity
                              : arg_count >= (size_t)-command->arity;
}

uint64_t collection_command_weight(const struct collection_command *command,
                                   const struct base_bytes *args, size_t arg_count)
{
    int64_t count;
    if (collection_command_is(command, COLLECTION_COUNTED) && arg_count == 3 &&
        base_number_read(args[2], &count) && count > 0)
        return (uint64_t)count;
    return arg_count > 2 && !collection_command_is(command, COLLECTION_RANGE) ? arg_count - 2 : 1;
}

void collection_command_run(const struct collection_command *command, struct collection_run *run)
{
    TORC_ASSERT(collection_command_takes(command, run->arg_count) && run->reply->size == 0);
    run->has_failed = run->is_too_large = false;
    run->prng = base_prng_seeded(run->seed);
    if (run->wait != NULL) {
        run->wait->blocks = run->wait->is_shared = false;
        run->wait->demand = run->wait->retry_ms = 0;
    }
    command->function(run);
}
