#include "admin/data/redis/exclusions.h"

#include <inttypes.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "lib/base/glob.h"
#include "lib/base/number.h"

/* Returns the rule behind this one, or the first rule for NULL. NULL: there is none. */
static const char *rule_next(const struct admin_exclusions *exclusions, const char *rule)
{
    rule = rule == NULL ? exclusions->rules : rule + strlen(rule) + 1;
    return rule < exclusions->rules + exclusions->size ? rule : NULL;
}

bool admin_exclusions_add(struct admin_exclusions *exclusions, enum admin_exclusion_kind kind,
                          const char *text)
{
    const size_t size = strlen(text) + 1;
    uint64_t database;
    if (size >= sizeof(exclusions->rules) - exclusions->size ||
        (kind == ADMIN_EXCLUDE_DATABASE &&
         !base_number_read_unsigned(base_bytes_text(text), &database)))
        return false;
    exclusions->rules[exclusions->size] = (char)kind;
    memcpy(exclusions->rules + exclusions->size + 1, text, size);
    exclusions->size += 1 + size;
    return true;
}

bool admin_exclusions_read(struct base_bytes bytes, struct admin_exclusions *ret_exclusions)
{
    struct admin_exclusions exclusions = {.size = 0};
    if (bytes.size > 0 && bytes.data[bytes.size - 1] != '\0')
        return false;
    while (exclusions.size < bytes.size) {
        const char *rule = (const char *)bytes.data + exclusions.size;
        if ((rule[0] != ADMIN_EXCLUDE_KEYS && rule[0] != ADMIN_EXCLUDE_DATABASE) ||
            !admin_exclusions_add(&exclusions, (enum admin_exclusion_kind)rule[0], rule + 1))
            return false;
    }
    *ret_exclusions = exclusions;
    return true;
}

bool admin_exclusions_have_kind(const struct admin_exclusions *exclusions,
                                enum admin_exclusion_kind kind)
{
    for (const char *rule = NULL; (rule = rule_next(exclusions, rule)) != NULL;) {
        if (rule[0] == (char)kind)
            return true;
    }
    return false;
}

bool admin_exclusions_have_database(const struct admin_exclusions *exclusions, uint64_t database)
{
    uint64_t number;
    for (const char *rule = NULL; (rule = rule_next(exclusions, rule)) != NULL;) {
        if (rule[0] == ADMIN_EXCLUDE_DATABASE &&
            base_number_read_unsigned(base_bytes_text(rule + 1), &number) && number == database)
            return true;
    }
    return false;
}

bool admin_exclusions_have_key(const struct admin_exclusions *exclusions, uint64_t database,
                               struct base_bytes name)
{
    for (const char *rule = NULL; (rule = rule_next(exclusions, rule)) != NULL;) {
        if (rule[0] == ADMIN_EXCLUDE_KEYS && base_glob_match(base_bytes_text(rule + 1), name))
            return true;
    }
    return admin_exclusions_have_database(exclusions, database);
}

bool admin_exclusions_cover(const struct admin_exclusions *exclusions,
                            const struct admin_exclusions *others)
{
    for (const char *other = NULL; (other = rule_next(others, other)) != NULL;) {
        const char *rule = rule_next(exclusions, NULL);
        while (rule != NULL && strcmp(rule, other) != 0)
            rule = rule_next(exclusions, rule);
        if (rule == NULL)
            return false;
    }
    return true;
}

struct admin_text admin_exclusions_text(const struct admin_exclusions *exclusions)
{
    struct admin_text text = {""};
    for (const char *rule = NULL; (rule = rule_next(exclusions, rule)) != NULL;)
        admin_text_add(&text,
                       rule[0] == ADMIN_EXCLUDE_KEYS ? " --exclude '%s'" : " --exclude-database %s",
                       rule + 1);
    return text;
}

/* ---- The keys that were left out ---- */

void admin_excluded_add(struct admin_excluded *excluded, uint64_t database, struct base_bytes name)
{
    excluded->count++;
    if (excluded->listed_count == ADMIN_EXCLUDED_LISTED_MAX)
        return;
    name.size = name.size < ADMIN_ESCAPED_SIZE_MAX ? name.size : ADMIN_ESCAPED_SIZE_MAX;
    struct admin_excluded_key *key = excluded->listed;
    for (; key < excluded->listed + excluded->listed_count; key++) {
        if (key->database == database &&
            base_bytes_equal(base_bytes_of(key->name, key->name_size), name))
            return;
    }
    *key = (struct admin_excluded_key){.database = database, .name_size = name.size};
    if (name.size > 0)
        memcpy(key->name, name.data, name.size);
    excluded->listed_count++;
}

static json_t *name_of(const struct admin_excluded_key *key)
{
    return admin_json_escaped(base_bytes_of(key->name, key->name_size));
}

void admin_excluded_key_print(const struct admin_excluded_key *key, const char *prefix, FILE *out)
{
    json_t *name = name_of(key);
    fprintf(out, "%s\"%s\" in database %" PRIu64 "\n", prefix, json_string_value(name),
            key->database);
    json_decref(name);
}

void admin_excluded_print(const struct admin_excluded *excluded, FILE *out)
{
    if (excluded->count > 0)
        fprintf(out, "Keys that are left out: %s\n", admin_count(excluded->count).text);
    for (size_t i = 0; i < excluded->listed_count; i++)
        admin_excluded_key_print(&excluded->listed[i], "    ", out);
    if (excluded->listed_count > 0 && excluded->count > excluded->listed_count)
        fprintf(out, "    and %s more\n",
                admin_count(excluded->count - excluded->listed_count).text);
}

json_t *admin_excluded_json(const struct admin_excluded *excluded)
{
    json_t *examples = json_array();
    for (size_t i = 0; i < excluded->listed_count; i++)
        ADMIN_JSON_APPEND(examples, "name", name_of(&excluded->listed[i]), "database",
                          admin_json_number(true, excluded->listed[i].database));
    return ADMIN_JSON("count", admin_json_number(true, excluded->count), "examples", examples);
}
