/* Sends the commands of a step in one of the forms that make them atomic, and reads the replies. All forms
 * give the same values, so a workload need not know which one was drawn. */
#include "tests/sim/jobs/jobs_int.h"

#include <stdarg.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "tests/sim/checks.h"
#include "tests/sim/stream.h"

enum {
    STEP_WORDS_MAX = 96,
    /* The commit of the script that deletes all pairs (listing.c). No step but SWAPDB needs a larger request. */
    STEP_REQUEST_SIZE_MAX = 712,
};

/* The meaning of a reply. */
enum role { ROLE_STATUS, ROLE_WATCH, ROLE_RESULT, ROLE_EXEC };

static const char interpreter[] =
    "local results, first = {}, 1 "
    "for i = 1, #ARGV do if ARGV[i] == ';' then "
    "  results[#results + 1] = redis.pcall(unpack(ARGV, first, i - 1)) first = i + 1 "
    "end end "
    "return results";

struct words {
    struct base_bytes at[STEP_WORDS_MAX];
    size_t count;
};

/* ---- Making a step ---- */

__attribute__((format(printf, 2, 0))) static void
text_append(char text[JOB_TEXT_SIZE], const char *format, va_list arguments, const char *end)
{
    size_t size = strlen(text);
    size += (size_t)vsnprintf(text + size, JOB_TEXT_SIZE - size, format, arguments);
    TORC_ASSERT(size + strlen(end) < JOB_TEXT_SIZE);
    memcpy(text + size, end, strlen(end) + 1);
}

void job_add(struct job *job, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    text_append(job->commands, format, arguments, " ; ");
    va_end(arguments);
}

void job_watch(struct job *job, const char *format, ...)
{
    va_list arguments;
    if (job->watched[0] == '\0')
        snprintf(job->watched, sizeof(job->watched), "WATCH ");
    va_start(arguments, format);
    text_append(job->watched, format, arguments, " ");
    va_end(arguments);
    job->watches = true;
}

/* Finds the words that begin with `prefix`, up to the end of the text or the character `end`. */
static void words_find(const char *text, char end, const char *prefix, struct words *words)
{
    words->count = 0;
    for (text += *text == ' '; *text != '\0' && *text != end; text += *text == ' ') {
        struct base_bytes word = base_bytes_of(text, strcspn(text, " "));
        TORC_ASSERT(words->count < STEP_WORDS_MAX);
        if (resp_begins(word, prefix))
            words->at[words->count++] = word;
        text += word.size;
    }
}

static void words_write(struct resp_out *out, const struct words *words)
{
    for (size_t i = 0; i < words->count; i++)
        resp_arg(out, words->at[i]);
}

static struct resp_out *command_begin(struct job *job, size_t word_count, enum role role)
{
    TORC_ASSERT(job->reply_count < JOB_REPLIES_MAX);
    job->roles[job->reply_count++] = (uint8_t)role;
    resp_command(&job->client->stream->unsent, word_count);
    return &job->client->stream->unsent;
}

/* Writes the first command of a text. */
static void command_write(struct job *job, const char *text, enum role role)
{
    struct words words;
    words_find(text, ';', "", &words);
    words_write(command_begin(job, words.count, role), &words);
}

static void select_write(struct job *job, uint32_t database)
{
    struct resp_out *out = command_begin(job, 2, ROLE_STATUS);
    resp_arg_text(out, "SELECT");
    resp_arg_number(out, database);
}

/* Scripts take their keys from ARGV, so they work with any part of them declared. */
static void script_write(struct job *job, unsigned flags, enum role role)
{
    struct words keys, words;
    words_find(job->commands, '\0', JOBS_KEY_PREFIX, &keys);
    words_find(job->commands, '\0', "", &words);
    if ((flags & JOB_UNDECLARED) != 0 || (sim_chance(job->sim, 400) && keys.count > 0)) {
        keys.count = (flags & JOB_UNDECLARED) != 0 ? 0 : job_draw(job, (uint32_t)keys.count);
        job->sim->coverage->scripts_undeclared++;
    }
    job->sim->coverage->scripts++;
    struct resp_out *out = command_begin(job, 3 + keys.count + words.count, role);
    resp_arg_text(out, (flags & JOB_READS) != 0 ? "EVAL_RO" : "EVAL");
    resp_arg_text(out, job->script != NULL ? job->script : interpreter);
    resp_arg_number(out, (int64_t)keys.count);
    words_write(out, &keys);
    words_write(out, &words);
}

static void classify(struct job *job, bool is_plain)
{
    struct words keys;
    words_find(job->commands, '\0', JOBS_KEY_PREFIX, &keys);
    job->is_transaction = !is_plain || keys.count > 1;
    job->spans_groups = false;
    for (size_t i = 1; i < keys.count; i++)
        job->spans_groups |=
            check_moves_owner(job->sim, keys.at[i]) != check_moves_owner(job->sim, keys.at[0]);
}

static void body_write(struct job *job, unsigned flags)
{
    struct sim *sim = job->sim;
    bool is_free = (flags & JOB_PLAIN) == 0;
    bool several = strchr(job->commands, ';') != strrchr(job->commands, ';');
    bool by_exec = (flags & JOB_EXEC) != 0 ||
                   (is_free && !job->watches && sim_chance(sim, several ? 550 : 250));
    bool by_script = job->script != NULL || (flags & JOB_UNDECLARED) != 0 ||
                     (several && !by_exec) || (is_free && sim_chance(sim, 300));
    if ((flags & JOB_BLOCKS) != 0) {
        by_exec |= by_script;
        by_script = false;
    }
    enum role role = by_exec ? ROLE_STATUS : ROLE_RESULT;
    if (by_exec)
        command_write(job, "MULTI", ROLE_STATUS);
    if (by_script)
        script_write(job, flags, role);
    for (const char *at = job->commands; !by_script && *at != '\0'; at = strchr(at, ';') + 2)
        command_write(job, at, role);
    if (by_exec)
        command_write(job, "EXEC", ROLE_EXEC);
    classify(job, !by_exec && !by_script);
    if (sim->trace)
        printf("%12llu c%-3u asks r%u in database %u: %s%s%s%s\n", (unsigned long long)sim->now_us,
               job->client->index + 1, job->client->router + 1, job->database, job->watched,
               by_exec ? "MULTI " : "", by_script ? "EVAL " : "", job->commands);
}

void job_send(struct job *job, unsigned flags, void (*then)(struct job *job))
{
    job->then = then;
    job->takes_words = (flags & JOB_WORDS) != 0;
    job->reply_count = job->replies_heard = job->value_count = 0;
    if (job->database != 0)
        select_write(job, job->database);
    if (job->watched[0] != '\0')
        command_write(job, job->watched, ROLE_WATCH);
    body_write(job, flags);
    if (job->database != 0)
        select_write(job, 0);
    memcpy(job->sent, job->commands, sizeof(job->sent));
    job->commands[0] = job->watched[0] = '\0';
    job->script = NULL;
    job->client->in_flight++;
    job->client->burst += job->is_transaction ? 3 : 1; /* The pause after it keeps the load even. */
    resp_client_ask_job(job->sim, job->client->stream, job);
}

/* ---- Results ---- */

const char *job_words(const struct job *job)
{
    struct base_builder *words = &job->sim->jobs->words;
    *base_builder_grow(words, 1) = '\0';
    words->size--;
    return (const char *)words->data;
}

static const char *results_text(const struct job *job)
{
    static char text[JOB_VALUES_MAX * (JOB_VALUE_SIZE + 3)];
    text[0] = '\0';
    for (size_t i = 0, at = 0; i < job->value_count; i++)
        at += (size_t)snprintf(text + at, sizeof(text) - at, " '%s'", job->values[i]);
    if (job->takes_words)
        snprintf(text, sizeof(text), " %s", job_words(job));
    return job->outcome == HISTORY_OK       ? text
           : job->outcome == HISTORY_FAILED ? " nothing done"
                                            : " unknown";
}

[[noreturn]] void job_fail(const struct job *job, const char *format, ...)
{
    char text[JOB_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    sim_fail(job->sim, job->checker, "%s: client %u sent %sand got%s", text, job->client->index + 1,
             job->sent, results_text(job));
}

const char *job_text(const struct job *job, uint32_t index)
{
    if (index >= job->value_count)
        job_fail(job, "the reply has too few values");
    return job->values[index];
}

int64_t job_number(const struct job *job, uint32_t index)
{
    char *end;
    int64_t number = strtoll(job_text(job, index), &end, 10);
    if (*end != '\0')
        job_fail(job, "a value is no number");
    return number;
}

/* ---- Replies ---- */

[[noreturn]] static void reply_fail(const struct job *job, const struct resp_reply *reply)
{
    sim_fail(job->sim, "resp", "client %u gets '%c%.*s' as reply %u to %s", job->client->index + 1,
             reply->type, reply->type == '*' ? 0 : (int)reply->bytes.size,
             (const char *)reply->bytes.data, job->replies_heard, job->sent);
}

static bool says(const struct resp_reply *reply, const char *text)
{
    return reply->type == '-' && resp_begins(reply->bytes, text);
}

static void word_take(struct job *job, const struct resp_reply *reply)
{
    struct base_builder *words = &job->sim->jobs->words;
    struct base_bytes word = reply->bytes;
    if (reply->type == '-' && !says(reply, "WRONGTYPE ") && !says(reply, "NOGROUP ") &&
        !says(reply, "BUSYGROUP ") && !says(reply, "ERR no such key") &&
        !says(reply, "ERR index out of range"))
        reply_fail(job, reply);
    if (reply->type == '-')
        word.size = (size_t)((const uint8_t *)memchr(word.data, ' ', word.size) - word.data);
    if (reply->type == ':')
        base_builder_format(words, "%lld ", (long long)reply->number);
    else if (!reply->nil)
        base_builder_format(words, "%.*s ", (int)word.size, (const char *)word.data);
}

static void values_take(struct job *job, const struct resp_reply *reply)
{
    struct base_bytes rest = reply->bytes;
    struct resp_reply element;
    if (reply->type == '*') {
        for (size_t size; resp_read(rest, &element, &size) == RESP_WHOLE;) {
            values_take(job, &element);
            rest = base_bytes_of(rest.data + size, rest.size - size);
        }
        return;
    }
    if (job->takes_words) {
        word_take(job, reply);
        return;
    }
    if (job->value_count == JOB_VALUES_MAX || rest.size >= JOB_VALUE_SIZE ||
        (reply->type == '-' && !resp_begins(rest, "ERR no such key")))
        reply_fail(job, reply);
    char *value = job->values[job->value_count++];
    if (reply->type == ':')
        snprintf(value, JOB_VALUE_SIZE, "%lld", (long long)reply->number);
    else
        snprintf(value, JOB_VALUE_SIZE, "%.*s", (int)rest.size,
                 reply->nil ? "" : (const char *)rest.data);
}

static bool says_nothing_done(const struct job *job, const struct resp_reply *reply)
{
    if (says(reply, "ERR refused: the transaction is too large"))
        return job->takes_words || job->writes_pages ||
               job->sim->options.limits.request_size_max < STEP_REQUEST_SIZE_MAX;
    return says(reply, "TIMEOUT ") || says(reply, "MISCONF ") ||
           (reply->type == '-' && check_level_refused(job->sim, reply->bytes)) ||
           says(reply, "ERR refused: " CLIENT_NO_TIME);
}

static void result_take(struct job *job, const struct resp_reply *reply)
{
    if (says(reply, "UNKNOWN ")) {
        job->outcome = HISTORY_UNKNOWN;
    } else if (says_nothing_done(job, reply) ||
               (reply->type == '*' && reply->nil && !job->takes_words)) {
        job->outcome = HISTORY_FAILED;
    } else {
        job->outcome = HISTORY_OK;
        job->sim->jobs->words.size = 0;
        values_take(job, reply);
    }
}

static void exec_take(struct job *job, const struct resp_reply *reply)
{
    if (reply->nil ? !job->watches : job->watch_failed)
        reply_fail(job, reply);
    result_take(job, reply);
    job->sim->coverage->watches_broken += reply->nil;
    job->sim->coverage->watches_held += job->watches && job->outcome == HISTORY_OK;
    job->watches = job->watch_failed = false;
}

static void step_end(struct job *job)
{
    struct sim *sim = job->sim;
    bool done = job->outcome == HISTORY_OK;
    sim->coverage->answered += done;
    if (job->is_transaction) {
        sim->coverage->atomic_done += done;
        sim->coverage->atomic_spread += done && job->spans_groups;
        sim->coverage->atomic_nothing_done += job->outcome == HISTORY_FAILED;
        sim->coverage->atomic_unknown += job->outcome == HISTORY_UNKNOWN;
    }
    if (sim->trace)
        printf("%12llu c%-3u hears of %s%s\n", (unsigned long long)sim->now_us,
               job->client->index + 1, job->sent, results_text(job));
    job->client->in_flight--;
    job->reply_count = 0;
    if (job->then != NULL)
        job->then(job);
    if (job->reply_count == 0 && job->watches) {
        job->watches = false;
        job_add(job, "UNWATCH");
        job_send(job, JOB_PLAIN, NULL);
    }
}

bool job_hear(struct job *job, const struct resp_reply *reply)
{
    enum role role = job->roles[job->replies_heard++];
    if (role == ROLE_EXEC)
        exec_take(job, reply);
    else if (role == ROLE_RESULT)
        result_take(job, reply);
    else if (role == ROLE_WATCH && says_nothing_done(job, reply))
        job->watch_failed = true;
    else if (reply->type != '+')
        reply_fail(job, reply);
    if (job->replies_heard < job->reply_count)
        return false;
    step_end(job);
    return true;
}

void job_abandon(struct job *job)
{
    job->outcome = HISTORY_UNKNOWN;
    job->watches = false;
    step_end(job);
}
