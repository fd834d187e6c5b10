#include "tests/cluster/lib/known_later.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NUMBER_SIZE = 48, SHA_SIZE = 40 };

static const struct known knowns[] = {
    {"@89 module|list", "[*]0*", "[*]1*", 0, true, "MODULE LIST"},
    {"@89 client|setinfo", "+OK*", "-ERR * cannot contain*", 0, true,
     "CLIENT SETINFO LIB-NAME \"a b\""},
    {"@89 function|dump", "$10\r\n*", "$10\r\n*", 0, true, "FUNCTION DUMP"},
    {"@89 acl|@(list|getuser)", "[*%]*", "*sanitize-payload*", 0, true, "ACL LIST"},
    {"@89 command|getkeys*", "-ERR [wW]rong number of arg*", "*", 0, true, "COMMAND GETKEYS GET"},
    {"@9 *", "-ERR Unknown command called from script*", "-ERR unknown *command*", 0, true,
     "EVAL \"return redis.call('object', 'foo')\" 0"},
    {"@9 @(multi|watch)", "-ERR *", "-ERR Command '*' not allowed inside a transaction*", 0, false,
     "MULTI\nWATCH k"},
    {"@9 read@(only|write)", "-ERR This instance has cluster*", "+OK*", 0, true, "READONLY"},
    {"@89 xread*", "-ERR Unbalanced XREAD*", "-ERR Unbalanced '*", 0, true, "XREAD STREAMS a b 0"},
    {"@9 @(client?reply|swapdb)", "-ERR Command not allowed inside*", "-ERR Command '*", 0, false,
     "MULTI\nCLIENT REPLY ON"},
    {"@89 xsetid", "-ERR The ID specified in XSETID is smaller*",
     "*smaller than current max_deleted*", 0, true,
     "XADD k 5 f v\nXADD k 6 f v\nXDEL k 5\nXSETID k 1"},
    {"@89 xsetid", "+OK*", "*smaller than current max_deleted*", 0, false,
     "XADD k 5 f v\nXDEL k 5\nXSETID k 1"},
    {"@89 bitcount", ":0*", "-ERR *", 0, true, "SET k v\nBITCOUNT k -1 -16 FOO"},
    {"@9 bitcount", "-ERR value is not an integer*", "-ERR syntax error*", 0, true,
     "BITCOUNT k 0 abc FOO"},
    {"@89 hello", "-WRONGPASS *", "-ERR Syntax error in HELLO*", 0, true,
     "HELLO 3 AUTH foo bar FOO"},
    {"@9 client|list", "-ERR Invalid client ID*", "[$=]*", 0, true, "CLIENT LIST ID ID"},
    {"@9 client|list", "-ERR syntax error*", "[$=][04]\r*", 0, true, "CLIENT LIST ID 99999999 ID"},
    {"@9 scan", "*", "-ERR unknown type name*", 0, true, "SCAN 0 TYPE foo"},
    {"@9 client|list", "-ERR Invalid client ID*", "-ERR syntax error*", 0, true,
     "CLIENT LIST ID abc"},
    {"@9 geo*", "-ERR could not decode requested zset*", "-ERR member * does not exist*", 0, true,
     "GEOADD k 1 1 a\nGEORADIUSBYMEMBER k b 1 m"},
    {"@9 client|kill", "-ERR client-id should be*", "-ERR syntax error*", 0, true,
     "CLIENT KILL ID abc"},
    {"@9 client|unblock", "-ERR unknown subcommand or wrong*", "*", 0, true,
     "CLIENT UNBLOCK 99999999 TIMEOUT x"},
    {"@89 lset", "-ERR index out of range*", "+OK*", 9e18, false,
     "RPUSH k a b\nLSET k -9223372036854775808 c"},
};

const struct known_part known_later = {knowns, sizeof(knowns) / sizeof(knowns[0])};

/* ---- Spelling ---- */

/* Parts of errors that say the same in other words. */
static const struct {
    const char *part, *common;
} phrases[] = {
    {"Lua redis lib command", "Command"},
    {" Please use EVAL.", ""},
    {"Redis ", ""},
    {"Valkey ", ""},
    {"value must between", "must be between"},
    {"value must be between", "must be between"},
};

static bool begins_with(struct base_bytes text, const char *part)
{
    return text.size >= strlen(part) && memcmp(text.data, part, strlen(part)) == 0;
}

static struct base_bytes behind(struct base_bytes text, size_t size)
{
    return base_bytes_of(text.data + size, text.size - size);
}

static void error_spell(struct base_bytes error, enum redis_kind server, struct base_builder *out)
{
    static const char script[] = "script: ";
    while (error.size > 0) {
        size_t i = 0, count = sizeof(phrases) / sizeof(phrases[0]);
        while (i < count && !begins_with(error, phrases[i].part))
            i++;
        if (i < count) {
            base_builder_text(out, phrases[i].common);
            error = behind(error, strlen(phrases[i].part));
        } else if (server == REDIS_VALKEY_9 && begins_with(error, script) &&
                   error.size > strlen(script) + SHA_SIZE + 2 &&
                   begins_with(behind(error, strlen(script) + SHA_SIZE), ", on ")) {
            base_builder_text(out, script); /* Valkey does not name the script. */
            error = behind(error, strlen(script) + SHA_SIZE + 2);
        } else {
            base_builder_append(out, base_bytes_of(error.data, 1));
            error = behind(error, 1);
        }
    }
}

/* ZSCAN of a large key still has 17 digits in the later servers, and Valkey has 17 decimals of a coordinate. Returns false if the
 * text is no such number. Short integers stay as they are, since they may be names. */
static bool double_spell(struct base_bytes text, bool is_coordinate, struct base_builder *out)
{
    char copy[NUMBER_SIZE], *end;
    if (text.size == 0 || text.size >= sizeof(copy))
        return false;
    snprintf(copy, sizeof(copy), "%.*s", (int)text.size, (const char *)text.data);
    double number = strtod(copy, &end);
    if (end != copy + text.size || (text.size < 16 && strpbrk(copy, ".e") == NULL))
        return false;
    /* Near zero, 17 decimals are less than a double has. */
    if (is_coordinate)
        snprintf(copy, sizeof(copy), "%.12g", number);
    else
        snprintf(copy, sizeof(copy), "%.17g", number);
    base_builder_text(out, copy);
    return true;
}

static bool has_name(const struct grammar_command *command, const char *pattern)
{
    return fnmatch(pattern, command->grammar->name, FNM_EXTMATCH) == 0;
}

static void bulk_spell(const struct grammar_command *command, struct base_bytes text,
                       struct base_builder *out)
{
    enum { FOOTER_SIZE = 10 }; /* The version of RDB, and a checksum that covers it. */
    struct base_builder number = base_builder_empty(base_allocator_system());
    /* Redis 7.0 has 17 digits too, except that ZSCAN of a small key prints all digits of an integer. */
    bool stays = command->theme.server == REDIS_7 && (memchr(text.data, '.', text.size) != NULL ||
                                                      memchr(text.data, 'e', text.size) != NULL);
    if (!stays && has_name(command, command->theme.server == REDIS_8 ? "zscan" : "@(zscan|geo*)") &&
        double_spell(text, has_name(command, "geo*"), &number))
        text = base_builder_bytes(&number);
    else if (has_name(command, "dump") && text.size > FOOTER_SIZE)
        text.size -= FOOTER_SIZE;
    base_builder_format(out, "$%zu\r\n", text.size);
    base_builder_append(out, text);
    base_builder_text(out, "\r\n");
    base_builder_fini(&number);
}

struct base_bytes known_later_spelled(const struct grammar_command *command,
                                      struct base_bytes reply, struct base_builder *out)
{
    if (command->theme.server == REDIS_7 && !has_name(command, "zscan"))
        return reply;
    bool is_estimate = false;
    out->size = 0;
    while (reply.size > 0) {
        const uint8_t *end = memchr(reply.data, '\n', reply.size);
        struct base_bytes line = base_bytes_of(reply.data, (size_t)(end - reply.data) + 1);
        struct base_bytes text = base_bytes_of(line.data + 1, line.size - 3);
        long size = strtol((const char *)text.data, NULL, 10);
        reply = behind(reply, line.size);
        bool was_estimate = is_estimate;
        is_estimate = command->theme.server == REDIS_VALKEY_9 && has_name(command, "xinfo*") &&
                      line.data[0] == '$' &&
                      (begins_with(reply, "lag\r\n") || begins_with(reply, "entries-read\r\n"));
        if (was_estimate) {
            base_builder_text(out, ":0\r\n");
        } else if (line.data[0] == '-') {
            error_spell(line, command->theme.server, out);
        } else if (line.data[0] == ',') {
            base_builder_text(out, ",");
            if (command->theme.server == REDIS_8 || !has_name(command, "geo*") ||
                !double_spell(text, true /* is_coordinate */, out))
                base_builder_append(out, text);
            base_builder_text(out, "\r\n");
        } else if (line.data[0] == '$' && size >= 0) {
            bulk_spell(command, base_bytes_of(reply.data, (size_t)size), out);
            reply = behind(reply, (size_t)size + 2);
        } else {
            base_builder_append(out, line);
        }
    }
    return base_builder_bytes(out);
}

static bool has_word(const struct grammar_command *command, const char *pattern, size_t *ret_place)
{
    for (size_t i = 1; i < command->count; i++) {
        struct base_bytes word = grammar_word(command, i);
        char text[NUMBER_SIZE];
        snprintf(text, sizeof(text), "%.*s", (int)word.size, (const char *)word.data);
        if (fnmatch(pattern, text, FNM_EXTMATCH) == 0) {
            *ret_place = i;
            return true;
        }
    }
    return false;
}

bool known_later_differs(const struct grammar_command *command, bool is_in_script)
{
    size_t place;
    /* Redis 7.0 sets the name at once, and the later servers only if no further option is wrong. */
    if (command->theme.server != REDIS_7 && has_name(command, "hello") &&
        has_word(command, "SETNAME", &place) && place + 2 < command->count)
        return true;
    /* After MULTI, Redis 8.8 leaves a failed login out of the reply to EXEC, which then never ends. */
    if (command->theme.server == REDIS_8)
        return (has_name(command, "auth") && command->count == 3) ||
               (has_name(command, "hello") && has_word(command, "AUTH", &place));
    if (command->theme.server != REDIS_VALKEY_9)
        return false;
    /* Valkey's Lua has another order in its tables, which shows in these maps. */
    if (is_in_script && has_name(command, "@(lcs|xinfo*|xread*)"))
        return true;
    if (!has_name(command, "@(z*|geo*|sort*|*incrbyfloat)"))
        return false;
    if (has_word(command, "@(0x*| 1|)", &place))
        return true;
    for (size_t i = 1; i + 1 < command->count; i++) {
        if (begins_with(grammar_word(command, i), "LIMIT") &&
            begins_with(grammar_word(command, i + 1), "-"))
            return true;
    }
    return false;
}
