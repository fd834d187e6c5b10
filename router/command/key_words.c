/*
 * router/command/key_words -- finds the keys of commands whose words say where they are.
 */
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/command.h"

/* The keys follow their number. A wrong number names none, and the command will report it. */
static struct router_key_words counted(const struct base_bytes *args, size_t arg_count, size_t word)
{
    int64_t count;
    bool is_valid = base_number_read(args[word], &count) && (uint64_t)count < arg_count - word;
    return (struct router_key_words){
        .first = word + 1, .count = is_valid ? (size_t)count : 0, .step = 1};
}

struct router_key_words router_keys_counted(const struct base_bytes *args, size_t arg_count)
{
    return counted(args, arg_count, 1);
}

struct router_key_words router_keys_counted_later(const struct base_bytes *args, size_t arg_count)
{
    return counted(args, arg_count, 2);
}

struct router_key_words router_keys_counted_pairs(const struct base_bytes *args, size_t arg_count)
{
    size_t count = counted(args, arg_count, 1).count;
    return (struct router_key_words){
        .first = 2, .count = 2 * count <= arg_count - 2 ? count : 0, .step = 2};
}

struct router_key_words router_keys_stored(const struct base_bytes *args, size_t arg_count)
{
    size_t count = counted(args, arg_count, 2).count;
    return (struct router_key_words){
        .first = 1, .count = count == 0 ? 0 : 1 + count, .step = 1, .gap = 1};
}

/* The following pass over the options as the commands do, so a value that looks like an option is none. */

struct router_key_words router_keys_of_sort(const struct base_bytes *args, size_t arg_count)
{
    struct router_key_words keys = {.first = 1, .count = 1, .step = 1};
    for (size_t i = 2; i + 1 < arg_count; i++) {
        if (base_word_is(args[i], "STORE"))
            keys = (struct router_key_words){.first = 1, .count = 2, .step = 1, .gap = ++i - 2};
        else if (base_word_is(args[i], "LIMIT"))
            i += 2;
        else if (base_word_is(args[i], "BY") || base_word_is(args[i], "GET"))
            i++;
    }
    return keys;
}

bool router_command_has_key_patterns(const struct router_command *command,
                                     const struct base_bytes *args, size_t arg_count)
{
    if (command->collection != COLLECTION_SORT && command->collection != COLLECTION_SORT_RO)
        return false;
    for (size_t i = 2; i + 1 < arg_count; i++) {
        if (base_word_is(args[i], "STORE")) {
            i++;
        } else if (base_word_is(args[i], "LIMIT")) {
            i += 2;
        } else if (base_word_is(args[i], "BY") || base_word_is(args[i], "GET")) {
            struct base_bytes pattern = args[++i];
            if (pattern.size > 0 && memchr(pattern.data, '*', pattern.size) != NULL)
                return true;
        }
    }
    return false;
}

size_t router_stream_option(const struct base_bytes *args, size_t arg_count, const char *option)
{
    for (size_t i = 1; i + 1 < arg_count; i++) {
        if (base_word_is(args[i], option))
            return i + 1;
        if (base_word_is(args[i], "STREAMS"))
            break;
        if (base_word_is(args[i], "GROUP"))
            i += 2;
        else if (base_word_is(args[i], "BLOCK") || base_word_is(args[i], "COUNT") ||
                 base_word_is(args[i], "CLAIM"))
            i++;
    }
    return 0;
}

struct router_key_words router_keys_of_streams(const struct base_bytes *args, size_t arg_count)
{
    size_t first = router_stream_option(args, arg_count, "STREAMS");
    return (struct router_key_words){
        .first = first, .count = first == 0 ? 0 : (arg_count - first) / 2, .step = 1};
}

static struct router_key_words searched(const struct base_bytes *args, size_t arg_count,
                                        size_t first_option)
{
    struct router_key_words keys = {.first = 1, .count = 1, .step = 1};
    for (size_t i = first_option; i + 1 < arg_count; i++) {
        if (base_word_is(args[i], "STORE") || base_word_is(args[i], "STOREDIST"))
            keys = (struct router_key_words){.first = 1, .count = 2, .step = 1, .gap = ++i - 2};
        else if (base_word_is(args[i], "COUNT"))
            i++;
    }
    return keys;
}

struct router_key_words router_keys_of_georadius(const struct base_bytes *args, size_t arg_count)
{
    return searched(args, arg_count, 6);
}

struct router_key_words router_keys_of_georadiusbymember(const struct base_bytes *args,
                                                         size_t arg_count)
{
    return searched(args, arg_count, 5);
}
