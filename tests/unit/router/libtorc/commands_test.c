#include "router/libtorc/commands.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "router/command/command.h"
#include "router/dispatch/commands.h"
#include "router/libtorc/client.h"
#include "router/libtorc/reply.h"

enum { WORDS_MAX = 16 };

static enum torc_status status_of(struct torc_words command, bool is_exec,
                                  const struct torc_command_options *options)
{
    struct base_builder error = base_builder_empty(base_allocator_system());
    struct libtorc_call *call;
    enum torc_status status = libtorc_commands_call(&command, 1, is_exec, options, &error, &call);
    cr_assert_eq(error.size == 0, status == TORC_OK);
    if (status == TORC_OK)
        libtorc_call_free(call);
    base_builder_fini(&error);
    return status;
}

static bool is_among(const char *name, const char *names)
{
    char word[64];
    snprintf(word, sizeof(word), " %s ", name);
    return strstr(names, word) != NULL;
}

/* The library has every row that names keys or walks over them, but for scripts. It has no other row. */
Test(libtorc_commands, the_table_decides_what_runs)
{
    for (size_t i = 0; i < router_commands.count; i++) {
        const struct router_command *row = &router_commands.rows[i];
        const char *bar = strchr(row->name, '|');
        struct torc_bytes words[WORDS_MAX] = {torc_text(row->name)};
        if (router_command_is_container(row))
            continue;
        if (bar != NULL) {
            words[0].size = (size_t)(bar - row->name);
            words[1] = torc_text(bar + 1);
        }
        bool has_keys = (row->first_key != 0 || row->keys_of != NULL) &&
                        !is_among(row->group, " scripting pubsub ") && row->refusal == NULL;
        bool runs =
            has_keys || is_among(row->name, " dbsize flushall flushdb keys randomkey scan swapdb ");
        cr_assert_eq(status_of((struct torc_words){words, (size_t)abs(row->arity)}, false, NULL),
                     runs ? TORC_OK : TORC_UNSUPPORTED, "%s", row->name);
    }
}

/* Wrong words and options never reach the library's thread. */
Test(libtorc_commands, wrong_calls_are_refused)
{
    const struct torc_bytes get[] = {torc_text("get"), torc_bytes(NULL, 0)},
                            huge[] = {torc_text("get"), torc_bytes("", SIZE_MAX)},
                            watch[] = {torc_text("watch"), torc_text("key")};
    struct torc_command_options options = {.struct_size = sizeof(options), .database = 256};
    cr_assert_eq(status_of((struct torc_words){get, 2}, false, NULL), TORC_OK);
    cr_assert_eq(status_of((struct torc_words){get, 1}, false, NULL), TORC_INVALID);
    cr_assert_eq(status_of((struct torc_words){get + 1, 1}, false, NULL), TORC_INVALID);
    cr_assert_eq(status_of((struct torc_words){NULL, 0}, false, NULL), TORC_INVALID);
    cr_assert_eq(status_of((struct torc_words){huge, 2}, false, NULL), TORC_TOO_LARGE);
    cr_assert_eq(status_of((struct torc_words){watch, 2}, true, NULL), TORC_INVALID);
    cr_assert_eq(status_of((struct torc_words){get, 2}, false, &options), TORC_INVALID);
    struct torc_reply *failed = libtorc_reply_failed(TORC_DID_NOT_HAPPEN, TORC_TIMEOUT, "");
    options = (struct torc_command_options){.struct_size = sizeof(options), .watch = failed};
    cr_assert_eq(status_of((struct torc_words){get, 2}, true, &options), TORC_INVALID);
    torc_reply_free(failed);
}

static enum torc_status next_status(struct libtorc_client *client)
{
    const struct router_message *messages;
    (void)libtorc_client_messages(client, &messages);
    struct libtorc_call *call = libtorc_client_done(client);
    if (call == NULL)
        return TORC_NOT_FOUND;
    enum torc_status status = torc_reply_status(call->reply);
    cr_assert_eq(torc_reply_outcome(call->reply), TORC_DID_NOT_HAPPEN);
    libtorc_call_free(call);
    return status;
}

/* Without a map a command ends by its tag, at its deadline, or when the handle is closed. */
Test(libtorc_commands, commands_end_without_a_cluster)
{
    static const char *const seeds[] = {"tcp://127.0.0.1:1"};
    const struct router_courier_config config = {.seeds = seeds,
                                                 .seed_count = 1,
                                                 .request_timeout_ms = 1000,
                                                 .inflight_max = 10,
                                                 .probe_ms = 1,
                                                 .resend_ms = 1,
                                                 .silence_ms = 1};
    const struct torc_bytes words[] = {torc_text("blpop"), torc_text("key"), torc_text("0")};
    struct libtorc_client *client = libtorc_client_new(base_allocator_system(), &config);
    struct libtorc_call *call;
    libtorc_client_turn(client, 1, 1);
    for (uint64_t tag = 1; tag <= 3; tag++) {
        const struct torc_command_options options = {.struct_size = sizeof(options), .tag = tag};
        cr_assert_eq(
            libtorc_commands_call(&(struct torc_words){words, 3}, 1, false, &options, NULL, &call),
            TORC_OK);
        call->deadline_us = 1000 * tag;
        libtorc_client_add(client, call);
    }
    cr_assert_eq(next_status(client), TORC_NOT_FOUND);
    call = libtorc_call_new(base_bytes_of(NULL, 0), 0);
    call->order = LIBTORC_UNBLOCK;
    call->order_tag = 1;
    libtorc_client_add(client, call);
    cr_assert(next_status(client) == TORC_CLOSED && libtorc_client_wake_at_us(client) == 2000);
    libtorc_client_turn(client, 2000, 1);
    cr_assert(next_status(client) == TORC_TIMEOUT && !libtorc_client_drain(client));
    cr_assert(next_status(client) == TORC_CLOSED && libtorc_client_drain(client));
    libtorc_client_close(client);
    libtorc_client_free(client);
}
