#include "admin/inspect/txn/table.h"

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/cli/table.h"

enum { ITEMS_SHOWN_MAX = 8 };

/* Returns the first numbers or ids of an array. */
static struct admin_text items_text(const json_t *txn, const char *name)
{
    const json_t *array = json_object_get(txn, name);
    size_t count = json_array_size(array);
    struct admin_text text = admin_text(count == 0 ? "-" : "");
    for (size_t i = 0; i < count && i < ITEMS_SHOWN_MAX; i++) {
        const json_t *item = json_array_get(array, i);
        const char *comma = i == 0 ? "" : ",";
        if (json_is_string(item))
            admin_text_add(&text, "%s%s", comma, json_string_value(item));
        else
            admin_text_add(&text, "%s%lld", comma, json_integer_value(item));
    }
    if (count > ITEMS_SHOWN_MAX)
        admin_text_add(&text, " and %zu more", count - ITEMS_SHOWN_MAX);
    return text;
}

void admin_txn_print_list(const json_t *txns, FILE *out)
{
    struct admin_table table =
        admin_table("id\t>age\tstate\t>coordinator\t>locks\tparticipants\tawaited\twaits for");
    for (size_t i = 0; i < json_array_size(txns); i++) {
        const json_t *txn = json_array_get(txns, i);
        admin_table_row(
            &table, "%s\t%s\t%s\t%lld\t%lld\t%s\t%s\t%s", admin_json_get_text(txn, "id"),
            admin_duration((uint64_t)admin_json_get_number(txn, "age_ms")).text,
            admin_json_get_text(txn, "state"), admin_json_get_number(txn, "coordinator"),
            admin_json_get_number(txn, "locks_held"), items_text(txn, "participants").text,
            items_text(txn, "awaited").text, items_text(txn, "waits_for").text);
    }
    admin_table_print(&table, out);
}

static void lock_print(const json_t *lock, FILE *out)
{
    fprintf(out, "%s \"%s\"%s\n", admin_json_get_text(lock, "mode"),
            admin_json_get_text(lock, "key"), admin_json_get_truth(lock, "cut") ? "..." : "");
}

static void part_print(const json_t *part, FILE *out)
{
    const json_t *locks = json_object_get(part, "locks"),
                 *blocked = json_object_get(part, "blocked");
    long long count = admin_json_get_number(part, "lock_count"),
              shown = (long long)json_array_size(locks);
    const char *noun = count == 1 ? "lock" : "locks";
    fprintf(out, "\nshard %lld: %s, ", admin_json_get_number(part, "shard"),
            admin_json_get_text(part, "state"));
    if (admin_json_get_truth(part, "holds"))
        fprintf(out, "has held %lld %s for %s\n", count, noun,
                admin_duration((uint64_t)admin_json_get_number(part, "held_ms")).text);
    else
        fprintf(out, "wants %lld %s\n", count, noun);
    for (size_t i = 0; i < json_array_size(locks); i++) {
        fprintf(out, "  ");
        lock_print(json_array_get(locks, i), out);
    }
    if (count > shown)
        fprintf(out, "  and %lld more\n", count - shown);
    if (json_is_object(blocked)) {
        fprintf(out, "  waits for %s, to ", admin_json_get_text(blocked, "by"));
        lock_print(blocked, out);
    }
}

void admin_txn_print(const json_t *txn, FILE *out)
{

    const json_t *parts = json_object_get(txn, "parts");
    fprintf(out, "id            %s\n", admin_json_get_text(txn, "id"));
    fprintf(out, "age           %s\n",
            admin_duration((uint64_t)admin_json_get_number(txn, "age_ms")).text);
    fprintf(out, "state         %s\n", admin_json_get_text(txn, "state"));
    fprintf(out, "retries       %lld\n", admin_json_get_number(txn, "retries"));
    fprintf(out, "coordinator   %lld\n", admin_json_get_number(txn, "coordinator"));
    fprintf(out, "participants  %s\n", items_text(txn, "participants").text);
    fprintf(out, "awaited       %s\n", items_text(txn, "awaited").text);
    fprintf(out, "waits for     %s\n", items_text(txn, "waits_for").text);
    fprintf(out, "blocks        %s\n", items_text(txn, "blocks").text);
    for (size_t i = 0; i < json_array_size(parts); i++)
        part_print(json_array_get(parts, i), out);
}
