#include "tests/cluster/change/repair/shell.h"

#include <stdarg.h>
#include <string.h>
#include <time.h>

enum { LINE_SIZE = 8192, AWAIT_MS = 60000, PAUSE_MS_MAX = 100 };

static const char *aim[2];

const char *shell(int code, const char *format, ...)
{
    static char output[1 << 20];
    char line[LINE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    uint64_t began_ms = cluster_now_ms();
    int found =
        cluster_program(output, sizeof(output), (const char *[]){"/bin/sh", "-ec", line, NULL});
    if (code == SHELL_ANY)
        return output;
    printf("$ %s  # %u ms\n%s", line, (unsigned)(cluster_now_ms() - began_ms), output);
    fflush(stdout);
    if (found != code)
        cluster_fail("the exit status is %d, and not %d", found, code);
    return output;
}

void shell_aim(const char *option, const char *value)
{
    aim[0] = option;
    aim[1] = value;
}

const char *shell_admin(int code, const char *format, ...)
{
    char words[LINE_SIZE / 2];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(words, sizeof(words), format, arguments);
    va_end(arguments);
    return shell(code, "'%s' %s %s '%s' </dev/null", cluster_admin_binary(), words, aim[0], aim[1]);
}

/* Pauses between two runs of torc-admin, which would otherwise keep a processor busy. The first pauses are
 * short, because some states begin at once and do not last. */
static void pause_since(uint64_t began_ms)
{
    uint64_t pause_ms = (cluster_now_ms() - began_ms) / 20;
    pause_ms = pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX;
    nanosleep(&(struct timespec){.tv_nsec = (long)pause_ms * 1000000}, NULL);
}

void shell_await(const char *command, const char *text)
{
    uint64_t began_ms = cluster_now_ms();
    for (const char *output;
         strstr(output = shell_admin(SHELL_ANY, "%s", command), text) == NULL;) {
        if (cluster_now_ms() - began_ms > AWAIT_MS)
            cluster_fail("`%s` does not say '%s':\n%s", command, text, output);
        pause_since(began_ms);
    }
    printf("`%s` says '%s' after %u ms\n", command, text, (unsigned)(cluster_now_ms() - began_ms));
}

void shell_await_problem(const char *code, int node, bool is_listed)
{
    uint64_t began_ms = cluster_now_ms();
    for (bool is_done = false; !is_done;) {
        pause_since(began_ms);
        const char *output = shell_admin(SHELL_ANY, "status --json");
        json_t *status = json_loads(output, JSON_DISABLE_EOF_CHECK, NULL);
        is_done = cluster_lists_problem(status, code, node, CLUSTER_ANY) == is_listed;
        json_decref(status);
        if (!is_done && cluster_now_ms() - began_ms > AWAIT_MS)
            cluster_fail("the problem %s does not %s:\n%s", code, is_listed ? "begin" : "end",
                         output);
    }
    printf("the problem %s has %s after %u ms\n", code, is_listed ? "begun" : "ended",
           (unsigned)(cluster_now_ms() - began_ms));
}
