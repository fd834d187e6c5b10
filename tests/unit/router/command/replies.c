#include "tests/unit/router/command/replies.h"

#include <criterion/criterion.h>

#include "router/command/local/local.h"
#include "tests/unit/router/command/plans.h"
#include "router/dispatch/commands.h"

void replies_append(struct router_command_state *state, const char *words, unsigned protocol,
                    struct base_builder *out)
{
    struct base_bytes args[PLANS_WORDS_MAX];
    struct router_command_state empty = {0};
    state = state != NULL ? state : &empty;
    state->table = &router_commands;
    struct router router = {.allocator = out->allocator,
                            .command_state = state,
                            .scratch = base_builder_empty(out->allocator)};
    struct router_connection connection = {.protocol = protocol};
    size_t count = plans_split(words, args);
    const struct router_command *command =
        router_command_find_words(&router_commands, args, count, &router.scratch);
    cr_assert(command != NULL && command->local != NULL, "%s", words);
    cr_assert(router_command_arity_fits(command, count), "%s", words);
    command->local(&(struct router_local){.router = &router,
                                          .connection = &connection,
                                          .command = command,
                                          .args = args,
                                          .arg_count = count,
                                          .out = out});
    base_builder_fini(&router.scratch);
}

void replies_expect(struct router_command_state *state, const char *words, unsigned protocol,
                    const char *text)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    replies_append(state, words, protocol, &out);
    cr_assert(base_bytes_equal(base_builder_bytes(&out), base_bytes_text(text)), "%s: %.*s", words,
              (int)out.size, (const char *)out.data);
    base_builder_fini(&out);
}
