/*
 * A queue of jobs: each job is a hash, and a list has the names of those that wait.
 *
 *     jobs CLUSTER SEED...
 *
 * A worker moves a name to a second list while it works. So a job is not lost if its worker dies: another
 * one can take it from there.
 */
#include "example.h"

/* Makes a struct torc_words of a list of struct torc_bytes. */
#define WORDS(...)                                                                                 \
    ((struct torc_words){(struct torc_bytes[]){__VA_ARGS__},                                       \
                         sizeof((struct torc_bytes[]){__VA_ARGS__}) / sizeof(struct torc_bytes)})
#define T torc_text

/* Both commands take effect together, so no worker finds a name without its hash. */
static void job_add(struct torc *torc, const char *job, const char *to)
{
    const struct torc_words commands[] = {
        WORDS(T("HSET"), T(job), T("task"), T("mail"), T("to"), T(to)),
        WORDS(T("LPUSH"), T("jobs:waiting"), T(job)),
    };
    struct torc_reply *reply = torc_exec(torc, commands, 2, NULL);
    example_happened("add", reply);
    torc_reply_free(reply);
}

static void job_do(struct torc *torc, struct torc_bytes job)
{
    struct torc_reply *reply = torc_command(torc, WORDS(T("HGETALL"), job), NULL);
    example_happened("read", reply);
    const struct torc_value *fields = torc_reply_value(reply);
    printf("%s:", (const char *)job.data);
    for (size_t i = 0; i < fields->count; i += 2)
        printf(" %s=%s", (const char *)fields->items[i].bytes.data,
               (const char *)fields->items[i + 1].bytes.data);
    printf("\n");
    torc_reply_free(reply);

    const struct torc_words done[] = {
        WORDS(T("DEL"), job),
        WORDS(T("LREM"), T("jobs:working"), T("1"), job),
    };
    reply = torc_exec(torc, done, 2, NULL);
    example_happened("finish", reply);
    torc_reply_free(reply);
}

/* Returns 0 if no job has come within a fifth of a second. */
static int work(struct torc *torc)
{
    struct torc_reply *reply = torc_command(
        torc,
        WORDS(T("BLMOVE"), T("jobs:waiting"), T("jobs:working"), T("RIGHT"), T("LEFT"), T("0.2")),
        NULL);
    example_happened("take", reply);
    const struct torc_value *job = torc_reply_value(reply);
    int has_job = job->kind == TORC_VALUE_BYTES;
    if (has_job)
        job_do(torc, job->bytes);
    torc_reply_free(reply);
    return has_job;
}

int main(int argc, char **argv)
{
    struct torc *torc = example_open(argc, argv, TORC_COMPLETE_ON_THREAD);
    job_add(torc, "job:1", "alice");
    job_add(torc, "job:2", "bob");
    while (work(torc))
        continue;
    printf("no more jobs\n");
    torc_close(torc);
    return 0;
}
