#include "admin/cli/report.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/log_journal.h"
#include "lib/base/minmax.h"

struct admin_text admin_quoted(struct base_bytes bytes, size_t size_max)
{
    struct admin_text text;
    base_log_quote(text.text, base_min(size_max, sizeof(text.text)), (const char *)bytes.data,
                   bytes.size);
    return text;
}

/* ---- Errors ---- */

const char *admin_program = "torc-admin";
static struct admin_error said;

static void say(const char *format, va_list arguments)
{
    char *text;
    const int size = vasprintf(&text, format, arguments);
    TORC_ASSERT(size >= 0);
    ADMIN_FAIL_INTO(&said, "%s", text);
    fflush(stdout);
    fprintf(stderr, "%s%s: %s\n", base_log_journal_prefix(STDERR_FILENO, LOG_ERR), admin_program,
            text);
    free(text);
}

const char *admin_said(void)
{
    return said.text;
}

const struct admin_error *admin_said_error(void)
{
    return &said;
}

int admin_fail_for(struct wire_reason reason)
{
    admin_fail("%s", admin_worded(reason).text);
    said.reason = reason;
    return 1;
}

int admin_fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments);
    va_end(arguments);
    return 1;
}

bool admin_fail_false(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments);
    va_end(arguments);
    return false;
}

bool admin_cannot_be(const char *path, const char *verb)
{
    return admin_fail_false("%s cannot be %s: %s", path, verb, strerror(errno));
}

void admin_warn(const char *format, ...)
{
    struct admin_text text;
    ADMIN_FORMAT(text.text, format);
    fprintf(stderr, "%swarning: %s\n", base_log_journal_prefix(STDERR_FILENO, LOG_WARNING),
            text.text);
}

int admin_level_require(uint32_t level, uint32_t needed, const char *purpose)
{
    if (level >= needed)
        return 0;
    return admin_fail("%s. Nothing was changed", ADMIN_WORDED(NEEDS_LEVEL, level, needed, purpose));
}

int admin_refuse(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments);
    va_end(arguments);
    return 2;
}

/* ---- Time ---- */

uint64_t admin_now_ms(void)
{
    return base_clock_ms(CLOCK_MONOTONIC);
}

uint64_t admin_unix_ms(void)
{
    return base_clock_ms(CLOCK_REALTIME);
}
