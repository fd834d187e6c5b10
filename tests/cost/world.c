#include "tests/cost/world.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "tests/cost/cluster.h"

enum { SMALL_SETS_MAX = 300, REST_MS = 3000 };

const char cost_script[] =
    "local replies, at = {}, 1 while at <= #ARGV do local last = at + ARGV[at] "
    "replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last)) at = last + 1 end "
    "return replies";

struct base_bytes cost_replies_error(struct base_bytes replies)
{
    const uint8_t *end = replies.data + replies.size;
    for (const uint8_t *at = replies.data, *next; end - at > 2; at = next + 1) {
        next = memchr(at, '\n', (size_t)(end - at));
        if (at[0] == '-' && isupper(at[1]) && isupper(at[2]))
            return base_bytes_of(at, (size_t)(next - 1 - at));
    }
    return base_bytes_of(NULL, 0);
}

struct base_bytes cost_world_ask(const char *line, const struct cost_sizes *sizes)
{
    struct base_builder commands = base_builder_empty(base_allocator_system());
    cost_line_expand(line, sizes, cost_command_append, &commands);
    struct base_bytes replies = cost_cluster_ask(base_builder_bytes(&commands));
    base_builder_fini(&commands);
    return replies;
}

static void fill(const char *line, struct cost_sizes sizes, uint32_t arguments,
                 uint32_t repetitions)
{
    sizes.key = NULL;
    sizes.arguments = arguments;
    sizes.repetitions = repetitions;
    struct base_bytes error = cost_replies_error(cost_world_ask(line, &sizes));
    if (error.size > 0)
        fprintf(stderr, "%s: %.*s\n", line, (int)error.size, error.data);
    TORC_ASSERT(error.size == 0);
}

static void strings_fill(struct cost_sizes sizes)
{
    fill("MSET [k? 1]", sizes, sizes.keys, 1);
    fill("SADD s? %", sizes, 0, (uint32_t)base_earlier(sizes.keys, SMALL_SETS_MAX));
    sizes.element_size = sizes.element_size / 40 + 8;
    fill("SET a %; SET b %", sizes, 0, 1);
    sizes.element_size = sizes.string_size;
    fill("SET v %; SET n 1", sizes, 0, 1);
    fill("SETBIT w ?00000 1", sizes, 0, sizes.pieces);
}

static void waiter_add(void *context, const struct base_bytes *words, size_t count)
{
    struct base_builder *command = context;
    command->size = 0;
    cost_command_append(command, words, count);
    cost_cluster_add_bystander(base_builder_bytes(command));
}

static void waiters_add(struct cost_sizes sizes)
{
    struct base_builder command = base_builder_empty(base_allocator_system());
    sizes.key = NULL;
    sizes.repetitions = sizes.waiters;
    /* A waiter creates its consumer. The tree of consumers must not grow with this axis, so all exist at N too. */
    fill("XGROUP CREATECONSUMER jobs g c?", sizes, 0, sizes.waiters > 0 ? 300 : 0);
    cost_line_expand("BLPOP own? 0; BLPOP queue 0; BZPOPMIN due 0; SUBSCRIBE channel?;"
                     "XREAD BLOCK 0 STREAMS log? $; WATCH watched?; CLIENT TRACKING ON;"
                     "XREADGROUP GROUP g c? COUNT 1 BLOCK 0 STREAMS jobs >",
                     &sizes, waiter_add, &command);
    base_builder_fini(&command);
}

void cost_world_make(const struct cost_sizes *sizes)
{
    cost_cluster_start();
    fill("RPUSH l [%]; RPUSH l2 [%]; HSET h [m# %]; SADD s [%]; SADD s2 [%];"
         "ZADD z [# %]; ZADD z2 [# %]; ZADD x [0 %]",
         *sizes, sizes->elements, 1);
    fill("XADD t ?-1 f %", *sizes, 0, sizes->elements);
    fill("XGROUP CREATE t new 0; XGROUP CREATE t g 0; XGROUP CREATE t crowd 0;"
         "XREADGROUP GROUP g c STREAMS t >; XGROUP CREATE jobs g 0 MKSTREAM",
         *sizes, 0, 1);
    fill("XCLAIM t crowd c? 0 ?-1 FORCE JUSTID", *sizes, 0, sizes->elements);
    strings_fill(*sizes);
    fill("FUNCTION LOAD \\#\\!lua`name=base``redis.register_function\\{function_name='one',"
         "callback=function()`return`1`end,flags=\\{'no-writes'}}; SCRIPT LOAD return`1",
         *sizes, 0, 1);
    cost_payload = base_builder_empty(base_allocator_system());
    base_builder_text(&cost_payload, cost_script);
    fill("EVAL = 0", *sizes, 0, 1);
    waiters_add(*sizes);
    cost_cluster_wait(REST_MS);
    cost_cluster_evict();
}
