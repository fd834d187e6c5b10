#include "lib/wire/troubles.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum {
    WORDS_SIZE = 96,
    DEPTH_MAX = 8,
    NUMBER_SIZE = 21,
    ARGUMENT_SIZE_MIN =
        64, /* A long text leaves so much room for each later argument of its row. */
};

static const char *const texts[] = {
#define TROUBLE(name, ...) wire_row_##name,
#include "lib/wire/troubles.def"
};

static const char *const rows[] = {
#define COMMAND(words)                           "{" words "}"
#define TROUBLE(name, problem, has_advice, text) text,
#include "lib/wire/troubles.def"
};

const char *wire_trouble_text(enum wire_trouble code)
{
    TORC_ASSERT(code < WIRE_TROUBLE_COUNT);
    return texts[code];
}

/* Returns the first character that is in the set, or the end of the text. A core may not call strcspn. */
static const char *find(const char *text, const char *set)
{
    while (memchr(set, *text, strlen(set) + 1) == NULL)
        text++;
    return text;
}

bool wire_trouble_has_command(enum wire_trouble code)
{
    TORC_ASSERT(code < WIRE_TROUBLE_COUNT);
    return *find(rows[code], "{") != '\0';
}

/* ---- Wording ---- */

static void append(char *text, size_t size, const char *from, const char *end)
{
    const size_t used = strlen(text);
    (void)snprintf(text + used, size - used, "%.*s", (int)(end - from), from);
}

/* Operators paste commands into a shell, so nothing but digits may get into one. *ret_code is the value, up to
 * WIRE_TROUBLE_COUNT. */
static bool number_read(const char *digits, char kind, uint32_t *ret_code)
{
    const char *at = digits;
    for (*ret_code = 0; memchr("0123456789abcdef", *at, kind == 'x' ? 16 : 10) != NULL; at++)
        *ret_code = (uint32_t)base_min(*ret_code * 10 + (uint32_t)(*at - '0'), WIRE_TROUBLE_COUNT);
    return *at == '\0' && at > digits && at - digits < NUMBER_SIZE;
}

bool wire_reason_word(const struct wire_reason *reason, wire_command_writer *write, char *text,
                      size_t size)
{
    const char *outer[DEPTH_MAX], *next = reason->arguments, *end = next + reason->size;
    size_t depth = 0, command_at = 0;
    text[0] = '\0';
    for (const char *at = rows[reason->code];;) {
        const char *mark = find(at, "%{}");
        append(text, size, at, mark);
        at = mark + 1;
        if (*mark == '\0') {
            if (depth == 0)
                return next == end;
            at = outer[--depth];
        } else if (*mark == '{') {
            command_at = strlen(text);
        } else if (*mark == '}') {
            char words[WORDS_SIZE];
            (void)snprintf(words, sizeof(words), "%s", text + command_at);
            text[command_at] = '\0';
            write(text, size, words);
        } else {
            const char *kind = find(at, "uxsp"), *zero = memchr(next, '\0', (size_t)(end - next));
            uint32_t code = 0;
            at = kind + 1;
            if (zero == NULL || (*kind != 's' && !number_read(next, *kind, &code)) ||
                (*kind == 'p' && (code == WIRE_TROUBLE_COUNT || depth == DEPTH_MAX)))
                return false;
            if (*kind == 'p') {
                outer[depth++] = at;
                at = rows[code];
            } else {
                append(text, size, next, zero);
            }
            next = zero + 1;
        }
    }
}

static void write_plainly(char *text, size_t size, const char *words)
{
    const size_t used = strlen(text);
    (void)snprintf(text + used, size - used, "`torc-admin %s`", words);
}

/* ---- Encoding and decoding ---- */

static void text_put(struct wire_reason *reason, const char *text, size_t reserve)
{
    const size_t room = sizeof(reason->arguments) - reason->size;
    TORC_ASSERT(room > 0);
    const size_t size = base_min(strlen(text), room - base_min(room, reserve + 1));
    memcpy(reason->arguments + reason->size, text, size);
    reason->size += (uint32_t)size + 1;
}

static void number_put(struct wire_reason *reason, char kind, uint64_t number)
{
    char digits[NUMBER_SIZE];
    (void)snprintf(digits, sizeof(digits), kind == 'x' ? "%016" PRIx64 : "%" PRIu64, number);
    text_put(reason, digits, 0 /* reserve */);
}

static void cause_put(struct wire_reason *reason, const struct wire_reason *cause, size_t reserve)
{
    const bool keeps_code =
        cause->code != WIRE_TROUBLE_NONE &&
        reason->size + cause->size + NUMBER_SIZE + reserve < sizeof(reason->arguments);
    number_put(reason, 'u', keeps_code ? cause->code : WIRE_TROUBLE_QUOTED);
    if (!keeps_code) {
        text_put(reason, cause->text, reserve);
        return;
    }
    memcpy(reason->arguments + reason->size, cause->arguments, cause->size);
    reason->size += cause->size;
}

struct wire_reason wire_reason_of(enum wire_trouble code, const char *format, ...)
{
    TORC_ASSERT(code < WIRE_TROUBLE_COUNT);
    struct wire_reason reason = {.code = code};
    size_t reserve = 0;
    for (const char *at = format; *at != '\0'; at++)
        reserve += *at == '%' ? ARGUMENT_SIZE_MIN : 0;
    va_list arguments;
    va_start(arguments, format);
    for (const char *at = find(format, "%"); *at != '\0'; at = find(at, "%")) {
        at = find(at, "uxsp");
        reserve -= ARGUMENT_SIZE_MIN;
        if (*at == 's')
            text_put(&reason, va_arg(arguments, const char *), reserve);
        else if (*at == 'p')
            cause_put(&reason, va_arg(arguments, const void *), reserve);
        else
            number_put(&reason, *at,
                       at[-1] == 'l' ? va_arg(arguments, uint64_t) : va_arg(arguments, unsigned));
    }
    va_end(arguments);
    (void)wire_reason_word(&reason, write_plainly, reason.text, sizeof(reason.text));
    return reason;
}

struct wire_reason wire_reason_read(const char *sentence, uint32_t code,
                                    struct base_bytes arguments)
{
    struct wire_reason reason = {};
    if (code != WIRE_TROUBLE_NONE && code < WIRE_TROUBLE_COUNT &&
        arguments.size <= sizeof(reason.arguments)) {
        reason = (struct wire_reason){.code = code, .size = (uint32_t)arguments.size};
        if (arguments.size > 0)
            memcpy(reason.arguments, arguments.data, arguments.size);
        if (wire_reason_word(&reason, write_plainly, reason.text, sizeof(reason.text)))
            return reason;
    }
    reason = (struct wire_reason){};
    (void)snprintf(reason.text, sizeof(reason.text), "%s", sentence);
    return reason;
}
