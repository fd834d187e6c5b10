/*
 * router/command/local/acl -- the subcommands of ACL that change no user.
 */
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/command/users/users.h"
#include "router/resp/reply.h"

void router_local_acl_whoami(struct router_local *local)
{
    router_reply_bulk(local->out, router_user_name(local->connection));
}

void router_local_acl_users(struct router_local *local)
{
    const struct router_users *users = router_users_of(local->router);
    router_reply_array(local->out, users->count);
    for (size_t i = 0; i < users->count; i++)
        router_reply_bulk(local->out, base_builder_bytes(&users->list[i]->name));
}

void router_local_acl_list(struct router_local *local)
{
    const struct router_users *users = router_users_of(local->router);
    struct base_builder *text = &local->router->scratch;
    router_reply_array(local->out, users->count);
    for (size_t i = 0; i < users->count; i++) {
        text->size = 0;
        acl_user_write(users->list[i], text);
        router_reply_bulk(local->out, base_builder_bytes(text));
    }
}

/* ---- GETUSER ---- */

/* Writes the first `count` parts as pairs of a map. */
static void reply_selector(struct router_local *local, const struct acl_selector *selector,
                           size_t count)
{
    static const struct {
        const char *name;
        void (*write)(const struct acl_selector *selector, struct base_builder *out);
    } parts[] = {{"commands", acl_selector_write_commands},
                 {"keys", acl_selector_write_keys},
                 {"channels", acl_selector_write_channels},
                 {"databases", acl_selector_write_databases}};
    struct base_builder *text = &local->router->scratch;
    for (size_t i = 0; i < count; i++) {
        text->size = 0;
        parts[i].write(selector, text);
        router_reply_bulk_text(local->out, parts[i].name);
        router_reply_bulk(local->out, base_builder_bytes(text));
    }
}

void router_local_acl_getuser(struct router_local *local)
{
    const struct acl_user *user = router_users_find(local->router, local->args[2]);
    unsigned protocol = local->connection->protocol;
    struct base_builder *out = local->out;
    const char *flags[3];
    if (user == NULL) {
        router_reply_null(out, protocol);
        return;
    }
    size_t flag_count = acl_user_flags(user, flags);
    /* Clients of Redis do not expect the part "databases", so only a user with such rules has it. */
    size_t part_count = acl_text_limits_databases(base_builder_bytes(&user->text)) ? 4 : 3;
    router_reply_map(out, protocol, 3 + part_count + acl_user_is_limited(user));
    router_reply_bulk_text(out, "flags");
    router_reply_set(out, protocol, flag_count);
    for (size_t i = 0; i < flag_count; i++)
        router_reply_bulk_text(out, flags[i]);
    router_reply_bulk_text(out, "passwords");
    router_reply_array(out, user->passwords.count);
    for (size_t i = 0; i < user->passwords.count; i++)
        router_reply_bulk(out, user->passwords.items[i].word);
    reply_selector(local, &user->selectors[0], part_count);
    router_reply_bulk_text(out, "selectors");
    router_reply_array(out, user->selector_count - 1);
    for (size_t i = 1; i < user->selector_count; i++) {
        router_reply_map(out, protocol, part_count);
        reply_selector(local, &user->selectors[i], part_count);
    }
    if (!acl_user_is_limited(user))
        return;
    struct base_builder *text = &local->router->scratch;
    text->size = 0;
    acl_user_write_limits(user, text);
    router_reply_bulk_text(out, "limits");
    router_reply_bulk(out, base_bytes_of(text->data, text->size - 1));
}

/* ---- CAT ---- */

static void reply_category(struct router_local *local, size_t category)
{
    const struct router_command_table *table = router_table(local->router);
    struct base_builder *names = &local->router->scratch;
    size_t count = 0;
    names->size = 0;
    for (size_t i = 0; i < table->count; i++) {
        if (acl_command_is_in(router_users_command(local->router, &table->rows[i]), category)) {
            router_reply_bulk_text(names, table->rows[i].name);
            count++;
        }
    }
    router_reply_array(local->out, count);
    base_builder_append(local->out, base_builder_bytes(names));
}

void router_local_acl_cat(struct router_local *local)
{
    if (local->arg_count > 3) {
        router_local_fail_subcommand(local, "ACL");
    } else if (local->arg_count == 2) {
        router_reply_array(local->out, ACL_CATEGORY_COUNT);
        for (size_t i = 0; i < ACL_CATEGORY_COUNT; i++)
            router_reply_bulk_text(local->out, acl_category_name(i));
    } else if (acl_category_find(local->args[2]) == ACL_CATEGORY_COUNT) {
        router_local_fail_word(local, "ERR Unknown category '",
                               router_command_shown(local->args[2], 128), "'");
    } else {
        reply_category(local, acl_category_find(local->args[2]));
    }
}

/* ---- DRYRUN ---- */

static void reply_verdict(struct router_local *local, const struct router_words *words,
                          struct acl_verdict verdict)
{
    struct base_builder *text = &local->router->scratch;
    text->size = 0;
    if (verdict.denial == ACL_ALLOWED) {
        router_local_ok(local);
        return;
    }
    base_builder_text(text, "This user has no permissions to ");
    if (verdict.denial == ACL_DENIED_COMMAND) {
        base_builder_format(text, "run the '%s' command", words->command->name);
    } else if (verdict.denial == ACL_DENIED_DATABASE) {
        base_builder_text(text, "access database ");
        base_builder_append(text, words->args[verdict.word]);
    } else {
        base_builder_text(text, "access the '");
        base_builder_append(text, words->args[verdict.word]);
        base_builder_text(text, verdict.denial == ACL_DENIED_KEY ? "' key" : "' channel");
    }
    router_reply_bulk(local->out, base_builder_bytes(text));
}

void router_local_acl_dryrun(struct router_local *local)
{
    const struct acl_user *user = router_users_find(local->router, local->args[2]);
    struct router_words words = {.args = local->args + 3, .arg_count = local->arg_count - 3};
    local->router->scratch.size = 0;
    words.command = router_command_find_words(router_table(local->router), words.args,
                                              words.arg_count, &local->router->scratch);
    if (user == NULL)
        router_local_fail_word(local, "ERR User '", local->args[2], "' not found");
    else if (words.command == NULL)
        router_local_fail_word(local, "ERR Command '", words.args[0], "' not found");
    else if (!router_command_arity_fits(words.command, words.arg_count))
        router_local_fail_word(local, "ERR wrong number of arguments for '",
                               base_bytes_text(words.command->name), "' command");
    else
        reply_verdict(local, &words,
                      router_guard_judge(local->router, user, &words, local->connection->database));
}

/* ---- GENPASS ---- */

void router_local_acl_genpass(struct router_local *local)
{
    enum { BITS_PRESET = 256, BITS_MAX = 4096, PIECE_SIZE = 32 };
    void (*entropy)(void *at, size_t size) = local->router->config.entropy;
    struct base_builder *text = &local->router->scratch;
    int64_t bits = BITS_PRESET;
    if (local->arg_count > 3) {
        router_local_fail_subcommand(local, "ACL");
    } else if (local->arg_count == 3 && !base_number_read(local->args[2], &bits)) {
        router_local_fail(local, "ERR value is not an integer or out of range");
    } else if (bits <= 0 || bits > BITS_MAX) {
        router_local_fail(local, "ERR ACL GENPASS argument must be the number of bits for the "
                                 "output password, a positive number up to 4096");
    } else if (entropy == NULL) {
        router_local_fail(local, "ERR this router has no source of random bytes");
    } else {
        size_t digit_count = ((size_t)bits + 3) / 4;
        for (text->size = 0; text->size < digit_count;) {
            uint8_t piece[PIECE_SIZE];
            entropy(piece, sizeof(piece));
            for (size_t i = 0; i < sizeof(piece); i++)
                base_builder_format(text, "%02x", piece[i]);
        }
        router_reply_bulk(local->out, base_bytes_of(text->data, digit_count));
    }
}

/* ---- LOG ---- */

static void reply_seconds(struct router_local *local, uint64_t us)
{
    struct base_builder *text = &local->router->scratch;
    text->size = 0;
    base_builder_format(text, "%llu.%03u", (unsigned long long)(us / 1000000),
                        (unsigned)(us / 1000 % 1000));
    if (local->connection->protocol == ROUTER_PROTOCOL_2)
        router_reply_bulk(local->out, base_builder_bytes(text));
    else
        base_builder_format(local->out, ",%.*s\r\n", (int)text->size, (const char *)text->data);
}

static void reply_denial(struct router_local *local, const struct router_denial *denial)
{
    static const char *const contexts[] = {"toplevel", "multi", "lua"};
    struct base_builder *out = local->out;
    router_reply_map(out, local->connection->protocol, 10);
    router_reply_bulk_text(out, "count");
    router_reply_integer(out, (int64_t)denial->count);
    router_reply_bulk_text(out, "reason");
    router_reply_bulk_text(out, denial->reason);
    router_reply_bulk_text(out, "context");
    router_reply_bulk_text(out, contexts[denial->context]);
    router_reply_bulk_text(out, "object");
    router_reply_bulk(out, base_builder_bytes(&denial->object));
    router_reply_bulk_text(out, "username");
    router_reply_bulk(out, base_builder_bytes(&denial->user));
    router_reply_bulk_text(out, "age-seconds");
    reply_seconds(local, local->router->now_us - denial->last_us);
    router_reply_bulk_text(out, "client-info");
    router_reply_bulk(out, base_builder_bytes(&denial->client));
    router_reply_bulk_text(out, "entry-id");
    router_reply_integer(out, (int64_t)denial->id);
    router_reply_bulk_text(out, "timestamp-created");
    router_reply_integer(out, (int64_t)denial->first_unix_ms);
    router_reply_bulk_text(out, "timestamp-last-updated");
    router_reply_integer(out, (int64_t)(denial->last_unix_us / 1000));
}

void router_local_acl_log(struct router_local *local)
{
    enum { SHOWN_PRESET = 10 };
    const struct router_users *users = router_users_of(local->router);
    int64_t wanted = SHOWN_PRESET;
    if (local->arg_count > 3) {
        router_local_fail_subcommand(local, "ACL");
    } else if (local->arg_count == 3 && base_word_is(local->args[2], "reset")) {
        router_denials_trim(local->router, 0);
        router_local_ok(local);
    } else if (local->arg_count == 3 && !base_number_read(local->args[2], &wanted)) {
        router_local_fail(local, "ERR value is not an integer or out of range");
    } else {
        size_t limit = wanted < 0 ? 0 : (size_t)wanted;
        /* A lower acllog-max-len removes entries only with the next denial, as in Redis. */
        size_t kept =
            users->denial_count > users->denials_max ? users->denial_count : users->denials_max;
        size_t count =
            router_local_log_begin(local, users->denial_count, base_earlier(limit, kept));
        for (size_t i = 0; i < count; i++) {
            router_local_log_entry(local, users->denials[i]->last_unix_us);
            reply_denial(local, users->denials[i]);
        }
    }
}
