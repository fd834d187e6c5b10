/* Reads the positions that releases have stored, and compares each with the facts that make.py has noted beside it. */
#include <glob.h>
#include <string.h>

#include <criterion/criterion.h>

#include "admin/services/follow/position.h"

static struct admin_follow_position position;

static uint64_t number_of(const json_t *facts, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(facts, name));
}

static const char *text_of(const json_t *facts, const char *name)
{
    return json_string_value(json_object_get(facts, name));
}

static void streams_check(const json_t *facts)
{
    const json_t *primaries = json_object_get(facts, "primaries");
    cr_assert_eq(position.count, json_array_size(primaries));
    for (size_t i = 0; i < position.count; i++) {
        const struct admin_follow_stream *stream = &position.streams[i];
        const json_t *primary = json_array_get(primaries, i);
        cr_assert(stream->stage == ADMIN_FOLLOW_APPLYING && stream->spool_id != 0);
        cr_assert_eq(stream->database, number_of(facts, "database"));
        cr_assert_eq(stream->offset, number_of(primary, "offset"));
        cr_assert_eq(stream->server.port, number_of(primary, "port"));
        cr_assert_str_eq(stream->server.host, text_of(primary, "host"));
        cr_assert_str_eq(stream->replication_id, text_of(primary, "replication_id"));
    }
}

static void position_check(const json_t *facts, uint8_t format)
{
    const json_t *suspects = json_object_get(facts, "suspects");
    const uint8_t database = (uint8_t)number_of(facts, "database");
    streams_check(facts);
    cr_assert_eq(position.layout_checksum != 0, position.count > 1);
    cr_assert_eq(position.swaps, number_of(facts, "swaps"));
    cr_assert_lt(number_of(facts, "saved_ms") - position.unix_ms, 60000);
    cr_assert_eq(position.other_rows, 1); /* The position itself. */
    cr_assert(position.recovery == 0 && position.kept_keys == 0 && !position.has_excluded_keys);
    cr_assert(position.user[0] == '\0' && !position.has_tls);
    cr_assert_str_eq(position.host, position.streams[0].server.host);
    cr_assert_str_eq(admin_exclusions_text(&position.exclusions).text,
                     text_of(facts, "exclusions"));
    cr_assert_eq(position.lacks_suspects, format == 1);
    for (size_t i = 0; i < json_array_size(suspects) && format > 1; i++)
        cr_assert(
            admin_suspects_have(&position.suspects, database,
                                base_bytes_text(json_string_value(json_array_get(suspects, i)))));
    cr_assert_not(admin_suspects_have(&position.suspects, database, base_bytes_text("list")));
}

/* Returns whether this version writes the sample's format. It must then write the same bytes, which that release reads. */
static bool sample_check(const char *path)
{
    uint8_t bytes[1 << 14];
    char facts_path[256];
    struct base_builder again = base_builder_empty(base_allocator_system());
    snprintf(facts_path, sizeof(facts_path), "%.*sjson", (int)(strlen(path) - strlen("row")), path);
    json_t *facts = json_load_file(facts_path, 0, NULL);
    FILE *file = fopen(path, "rb");
    cr_assert(facts != NULL && file != NULL, "%s", path);
    const struct base_bytes row = base_bytes_of(bytes, fread(bytes, 1, sizeof(bytes), file));
    cr_assert(admin_follow_position_read(row, &position), "%s", path);
    position_check(facts, bytes[0]);

    admin_follow_position_write(&position, &again);
    bool is_current = again.data[0] == bytes[0];
    cr_assert(!is_current || base_bytes_equal(base_builder_bytes(&again), row), "%s", path);
    cr_assert(admin_follow_position_read(base_builder_bytes(&again), &position), "%s", path);
    position_check(facts, bytes[0]);
    base_builder_fini(&again);
    json_decref(facts);
    fclose(file);
    return is_current;
}

Test(positions, each_sample_is_read_whole_and_survives_a_rewrite)
{
    glob_t found;
    bool has_current = false;
    cr_assert_eq(glob("tests/released/positions/*.row", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++)
        has_current |= sample_check(found.gl_pathv[i]);
    cr_assert(has_current, "the position's new format needs a sample: tests/released/README.md");
    globfree(&found);
}
