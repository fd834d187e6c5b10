#include "router/command/local/monitor.h"

#include "lib/base/hex.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/command/users/users.h"

enum {
    WORD_SIZE_MAX = 1024,     /* Further bytes of a word are only counted. */
    LINE_SIZE_MAX = 8 << 10,  /* Past it, so are further words. */
    KEPT_SIZE_MAX = 64 << 10, /* The lines of the scripts in one transaction. */
};

void router_monitor_begin(struct router *router, struct router_connection *connection)
{
    if (!connection->is_monitor)
        router_list_append(&router->monitors, &connection->in_monitors, connection);
    connection->is_monitor = true;
}

void router_local_monitor(struct router_local *local)
{
    struct router_connection *connection = local->connection;
    /* MONITOR waits for all earlier calls, so this call is its EXEC. */
    if (connection->first_call != NULL) {
        router_local_fail(local, "ERR MONITOR is not allowed inside a transaction");
        return;
    }
    router_monitor_begin(local->router, connection);
    router_local_ok(local);
}

/* ---- Lines ---- */

/* Returns the letter behind the backslash that stands for the byte. 0: it has none. */
static char escape_of(uint8_t byte)
{
    static const char letters[] = {['\a'] = 'a', ['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n',
                                   ['\r'] = 'r', ['"'] = '"',  ['\\'] = '\\'};
    if (byte >= sizeof(letters))
        return '\0';
    return letters[byte];
}

static void word_append(struct base_bytes word, struct base_builder *line)
{
    char text[4 * WORD_SIZE_MAX];
    size_t shown = word.size < WORD_SIZE_MAX ? word.size : WORD_SIZE_MAX, size = 0;
    for (size_t i = 0; i < shown; i++) {
        uint8_t byte = word.data[i];
        if (escape_of(byte) != '\0') {
            text[size++] = '\\';
            text[size++] = escape_of(byte);
        } else if (byte < ' ' || byte > '~') {
            text[size++] = '\\';
            text[size++] = 'x';
            text[size++] = BASE_HEX_DIGITS[byte >> 4];
            text[size++] = BASE_HEX_DIGITS[byte & 15];
        } else {
            text[size++] = (char)byte;
        }
    }
    base_builder_text(line, " \"");
    base_builder_append(line, base_bytes_of(text, size));
    if (shown < word.size)
        base_builder_format(line, "... (%zu more bytes)", word.size - shown);
    base_builder_text(line, "\"");
}

/* Administrative commands and refused ones, such as MIGRATE, may have passwords anywhere. */
static bool is_shown(const struct router_command *command)
{
    return (command->flags & ROUTER_FLAG_ADMIN) == 0 && command->refusal == NULL;
}

/* A command that takes a password shows only its name: a mistyped HELLO has its password in another place. */
static void line_append(const struct router *router, const struct router_monitored *shown,
                        const char *source, struct base_builder *out)
{
    size_t first = out->size, i = 0;
    base_builder_format(out, "+%llu.%06u [%u %s]", (unsigned long long)(router->unix_us / 1000000),
                        (unsigned)(router->unix_us % 1000000), (unsigned)shown->database, source);
    for (; i < shown->arg_count && out->size - first < LINE_SIZE_MAX; i++)
        word_append(i > 0 && shown->command->hide_passwords != NULL ? base_bytes_text(ROUTER_HIDDEN)
                                                                    : shown->args[i],
                    out);
    if (i < shown->arg_count)
        base_builder_format(out, " \"... (%zu more arguments)\"", shown->arg_count - i);
    base_builder_text(out, "\r\n");
}

/* ---- Delivering ---- */

static void deliver(struct router *router, struct base_bytes lines, bool is_remote)
{
    for (const struct router_link *at = router->monitors.first; at != NULL; at = at->next) {
        struct router_connection *monitor = at->item;
        if ((is_remote && monitor->is_on_cluster_port) ||
            !router_push_fits(router, monitor, lines.size))
            continue;
        base_builder_append(&monitor->output, lines);
        router_memory_count(router, monitor);
    }
}

void router_monitor_send(struct router *router, struct base_bytes lines)
{
    deliver(router, lines, false /* is_remote */);
    if (router->is_watched && router->watched_lines.size < ROUTER_WATCHED_SIZE_MAX)
        base_builder_append(&router->watched_lines, lines);
}

void router_monitor_send_remote(struct router *router, struct base_bytes lines)
{
    deliver(router, lines, true /* is_remote */);
}

void router_monitor_tell_gap(struct router *router, const char *router_name)
{
    struct base_builder text = base_builder_empty(router->allocator), line = text;
    base_builder_format(&text, "... (some commands of router %s are not shown)", router_name);
    const struct base_bytes notice = base_builder_bytes(&text);
    line_append(router, &(struct router_monitored){.args = &notice, .arg_count = 1}, "torc", &line);
    router_monitor_send_remote(router, base_builder_bytes(&line));
    base_builder_fini(&line);
    base_builder_fini(&text);
}

void router_monitor_show(struct router *router, const struct router_connection *connection,
                         const struct router_monitored *shown)
{
    if (!is_shown(shown->command))
        return;
    router->scratch.size = 0;
    line_append(router, shown, connection->address, &router->scratch);
    router_monitor_send(router, base_builder_bytes(&router->scratch));
}

void router_monitor_keep(const struct router *router, const struct router_monitored *shown,
                         struct base_builder *lines)
{
    if (!is_shown(shown->command) || lines->size >= KEPT_SIZE_MAX)
        return;
    line_append(router, shown, "lua", lines);
    if (lines->size < KEPT_SIZE_MAX)
        return;
    const struct base_bytes notice = base_bytes_text("... (further commands are not shown)");
    line_append(router, &(struct router_monitored){shown->command, &notice, 1, shown->database},
                "lua", lines);
}
