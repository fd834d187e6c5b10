/* One client at a time writes, deletes, renames and expires a few keys, so every reply is known before it
 * comes. So are those of KEYS and DBSIZE right after a commit. After an unknown outcome the keys get new
 * names and a new database. */
#include "tests/sim/jobs/jobs_int.h"

#define MODEL_EXPIRY "9999999999" /* No clock reaches this second. */

enum { MODEL_FIRST_DATABASE = 1 + 2 * SWAPS_PAIRS, MODEL_COMMANDS_MAX = 4 };
enum command { MSET, MSETNX, SET_EXPIRING, EXPIRETIME, EXPIRE_NOW, DEL, RENAME, MGET, COMMANDS };

static void expect(struct sim_model *model, const char *text)
{
    snprintf(model->expected[model->expected_count++], JOB_VALUE_SIZE, "%s", text);
}

static void expect_number(struct sim_model *model, uint32_t number)
{
    snprintf(model->expected[model->expected_count++], JOB_VALUE_SIZE, "%u", number);
}

static void expect_value(struct sim_model *model, const struct model_key *key)
{
    if (key->value == 0)
        expect(model, "");
    else
        expect_number(model, key->value);
}

static void name_make(const struct sim_model *model, uint32_t key, char name[JOB_VALUE_SIZE])
{
    snprintf(name, JOB_VALUE_SIZE, "t:m%u.%u", model->generation, key);
}

/* Adds a command, and applies it to model->after. */
static void command_add(struct job *job, struct sim_model *model, enum command command)
{
    static const struct model_key absent;
    uint32_t i = job_draw(job, MODEL_KEYS),
             k = (i + 1 + job_draw(job, MODEL_KEYS - 1)) % MODEL_KEYS;
    struct model_key *a = &model->after[i], *b = &model->after[k];
    uint32_t value = ++model->last_value, present = (uint32_t)(a->value != 0) + (b->value != 0);
    char first[JOB_VALUE_SIZE], second[JOB_VALUE_SIZE];
    name_make(model, i, first);
    name_make(model, k, second);
    switch (command) {
    case MSET:
    case MSETNX:
        job_add(job, "%s %s %u %s %u", command == MSET ? "MSET" : "MSETNX", first, value, second,
                value);
        expect(model, command == MSET ? "OK" : present == 0 ? "1" : "0");
        if (command == MSET || present == 0)
            *a = *b = (struct model_key){.value = value};
        return;
    case SET_EXPIRING:
        job_add(job, "SET %s %u GET EXAT " MODEL_EXPIRY, first, value);
        expect_value(model, a);
        *a = (struct model_key){.value = value, .expires = true};
        return;
    case EXPIRETIME:
        job_add(job, "EXPIRETIME %s", first);
        expect(model, a->value == 0 ? "-2" : a->expires ? MODEL_EXPIRY : "-1");
        return;
    case EXPIRE_NOW:
        job_add(job, "PEXPIREAT %s 1", first);
        expect_number(model, a->value != 0);
        *a = absent;
        return;
    case DEL:
        job_add(job, "DEL %s %s", first, second);
        expect_number(model, present);
        *a = *b = absent;
        return;
    case RENAME:
        job_add(job, "RENAME %s %s", first, second);
        expect(model, a->value != 0 ? "OK" : "ERR no such key");
        *b = a->value != 0 ? *a : *b;
        *a = absent;
        return;
    default:
        job_add(job, "MGET %s %s", first, second);
        expect_value(model, a);
        expect_value(model, b);
    }
}

/* ---- KEYS and DBSIZE ---- */

static void counted(struct job *job)
{
    struct sim_model *model = &job->sim->jobs->model;
    uint32_t count = 0;
    model->busy = false;
    for (uint32_t i = 0; i < MODEL_KEYS; i++)
        count += model->keys[i].value != 0;
    if (job->outcome == HISTORY_OK && job_number(job, 0) != count)
        job_fail(job, "database %u has %u keys", job->database, count);
    job->sim->coverage->model_walks += job->outcome == HISTORY_OK;
}

static void listed(struct job *job)
{
    struct sim_model *model = &job->sim->jobs->model;
    model->busy = false;
    for (uint32_t i = 0; i < MODEL_KEYS && job->outcome == HISTORY_OK; i++) {
        char name[JOB_VALUE_SIZE];
        uint32_t found = 0;
        name_make(model, i, name);
        for (uint32_t k = 0; k < job->value_count; k++)
            found += strcmp(job->values[k], name) == 0;
        if (found != (model->keys[i].value != 0))
            job_fail(job, "%s is listed %u times", name, found);
    }
    job->sim->coverage->model_walks += job->outcome == HISTORY_OK;
}

static void walk(struct job *job, struct sim_model *model)
{
    model->busy = true;
    if (model->has_database && sim_chance(job->sim, 500)) {
        job_add(job, "DBSIZE");
        job_send(job, JOB_PLAIN, counted);
    } else {
        job_add(job, "KEYS t:m%u.*", model->generation);
        job_send(job, JOB_READS, listed);
    }
}

/* ---- Transactions ---- */

static void generation_begin(struct sim_model *model, bool has_database)
{
    *model = (struct sim_model){.generation = model->generation + 1, .has_database = has_database};
}

static void ended(struct job *job)
{
    struct sim_model *model = &job->sim->jobs->model;
    model->busy = false;
    if (job->outcome == HISTORY_UNKNOWN)
        generation_begin(model, model->has_database);
    if (job->outcome != HISTORY_OK)
        return;
    for (uint32_t i = 0; i < model->expected_count; i++) {
        if (strcmp(job_text(job, i), model->expected[i]) != 0)
            job_fail(job, "value %u must be '%s'", i + 1, model->expected[i]);
    }
    memcpy(model->keys, model->after, sizeof(model->keys));
    job->sim->coverage->model_transactions++;
    if (job->is_last && sim_chance(job->sim, 300))
        walk(job, model);
}

bool model_begin(struct job *job)
{
    struct sim_model *model = &job->sim->jobs->model;
    if (model->busy || (model->has_database && !job_is_served(job)) ||
        MODEL_FIRST_DATABASE + model->generation + 1 >= LISTING_DATABASE)
        return false;
    if (!model->has_database && job_is_served(job))
        generation_begin(model, true /* has database */);
    model->busy = true;
    model->expected_count = 0;
    memcpy(model->after, model->keys, sizeof(model->after));
    job->database = model->has_database ? MODEL_FIRST_DATABASE + model->generation : 0;
    for (uint32_t left = 1 + job_draw(job, MODEL_COMMANDS_MAX); left > 0; left--)
        command_add(job, model, sim_chance(job->sim, 150) ? MSET : job_draw(job, COMMANDS));
    job_send(job, 0, ended);
    return true;
}
