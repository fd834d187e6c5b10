/*
 * calls LOCATION STALL_MS -- makes the call that each line of its input names, with short pauses between tries.
 * Answers each with a line of the status and the result. SIGUSR1 cancels the call.
 * The line "age SECONDS" advances the time of day for this process.
 */
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "admin/data/objects/s3.h"

static volatile sig_atomic_t is_signalled;
static atomic_long age_s;

/* Replaces the function of libc, so that a test need not wait for credentials to grow old. */
int clock_gettime(clockid_t clock, struct timespec *now)
{
    int result = (int)syscall(SYS_clock_gettime, clock, now);
    if (clock == CLOCK_REALTIME)
        now->tv_sec += age_s;
    return result;
}

static void on_signal(int number)
{
    (void)number;
    is_signalled = true;
}

static bool is_cancelled(void *context)
{
    (void)context;
    return is_signalled;
}

static bool note(void *context, const char *name, uint64_t size)
{
    (void)size;
    base_builder_format(context, "%s ", name);
    return true;
}

static enum admin_objects_status call(struct admin_objects *objects, const char *line,
                                      struct base_builder *result)
{
    char verb[16] = "", name[64] = "", text[64] = "";
    sscanf(line, "%15s %63s %63s", verb, name, text);
    if (strcmp(verb, "age") == 0) {
        age_s += strtol(name, NULL, 10);
        return ADMIN_OBJECTS_OK;
    }
    if (strcmp(verb, "put") == 0)
        return admin_objects_put(objects, name, base_bytes_text(text));
    if (strcmp(verb, "new") == 0)
        return admin_objects_put_new(objects, name, base_bytes_text(text));
    if (strcmp(verb, "get") == 0)
        return admin_objects_get(objects, name, result);
    if (strcmp(verb, "delete") == 0)
        return admin_objects_delete(objects, name);
    if (strcmp(verb, "probe") == 0)
        return admin_objects_probe(objects, name);
    return admin_objects_list(objects, (struct admin_objects_query){.prefix = name}, note, result);
}

int main(int argc, char **argv)
{
    static const char *const statuses[] = {"OK", "NOT_FOUND", "EXISTS", "FAILED", "UNKNOWN"};
    struct admin_error failure;
    char line[256];
    if (argc != 3)
        return 2;
    const struct admin_s3_times times = {10, 80, 120000, 120000,
                                         (uint32_t)strtoul(argv[2], NULL, 10)};
    struct admin_objects *objects = admin_objects_s3(argv[1], times, &failure);
    if (objects == NULL) {
        puts(failure.text);
        return 2;
    }
    objects->is_cancelled = is_cancelled;
    signal(SIGUSR1, on_signal);
    while (fgets(line, sizeof(line), stdin) != NULL) {
        struct base_builder result = base_builder_empty(base_allocator_system());
        is_signalled = false;
        enum admin_objects_status status = call(objects, line, &result);
        if (status != ADMIN_OBJECTS_OK)
            printf("%s %s\n", statuses[status], objects->failure.text);
        else
            printf("OK %.*s\n", (int)result.size, result.size > 0 ? (char *)result.data : "");
        fflush(stdout);
        base_builder_fini(&result);
    }
    admin_objects_close(objects);
    return 0;
}
