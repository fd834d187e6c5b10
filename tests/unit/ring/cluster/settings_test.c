#include "ring/cluster/settings.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/cluster/change.h"
#include "ring/cluster/codec.h"
#include "tests/lib/simple_map.h"

enum { MIB = 1 << 20 };

static struct cluster_map map;

static enum torc_status apply(const Torc__Wire__Place *place)
{
    const char *text;
    uint64_t version = map.version;
    enum torc_status status = cluster_change_apply(&map, place, &text);
    cr_assert(status == TORC_OK || (map.version == version && text[0] != '\0'));
    cr_assert_null(cluster_map_flaw(&map));
    return status;
}

static void begin(uint32_t level)
{
    Torc__Wire__RaiseLevel raise = TORC__WIRE__RAISE_LEVEL__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    simple_map_init(&map, 3, 2, 2);
    map.feature_level = CLUSTER_LEVEL_FIRST;
    raise.level = level;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL;
    place.raise_level = &raise;
    cr_assert_eq(apply(&place), TORC_OK);
}

static void end(void)
{
    cluster_map_fini(&map);
}

static enum torc_status set_limits(struct wire_limits limits)
{
    Torc__Wire__Limits change = cluster_limits_message(&limits);
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LIMITS;
    place.set_limits = &change;
    return apply(&place);
}

static enum torc_status set_loading(const char *source, bool begins, uint64_t settings_version)
{
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.source = (char *)(uintptr_t)source;
    change.begins = begins;
    change.settings_version = settings_version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    return apply(&place);
}

/* Older versions would skip these changes, and their maps would differ. */
Test(settings, need_their_feature_level)
{
    begin(CLUSTER_LEVEL_GUARDS - 1);
    cr_assert_eq(set_limits((struct wire_limits){100, MIB, 2 * MIB}), TORC_UNSUPPORTED);
    cr_assert_eq(set_loading("a", true, 0), TORC_UNSUPPORTED);
    end();
}

/* Limits outside their ranges change nothing. */
Test(settings, limits_have_ranges)
{
    static const struct wire_limits wrong[] = {
        {63, MIB, 2 * MIB},     {32769, MIB, 2 * MIB},        {64, 1023, 2 * MIB},
        {64, MIB, 2 * MIB - 1}, {64, 14 * MIB + 1, 15 * MIB}, {64, MIB, 15 * MIB + 1},
    };
    begin(CLUSTER_LEVEL_GUARDS);
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        cr_assert_eq(set_limits(wrong[i]), TORC_INVALID, "%zu", i);
    cr_assert_eq(set_limits((struct wire_limits){32768, 14 * MIB, 15 * MIB}), TORC_OK);
    end();
}

/* A replica that is built after the limits have changed begins with the first ones, as the others
 * of its group did. That holds also for a map that was encoded and decoded. */
Test(settings, replicas_are_born_with_the_first_limits)
{
    struct cluster_birth birth;
    struct base_bytes bytes;
    begin(CLUSTER_LEVEL_GUARDS);
    const struct wire_limits first = map.limits;
    cr_assert_eq(set_limits((struct wire_limits){100, MIB, 2 * MIB}), TORC_OK);
    for (int i = 0; i < 2; i++)
        cr_assert_eq(set_limits((struct wire_limits){200, MIB, 2 * MIB}), TORC_OK);
    cluster_map_encode(&map, map.allocator, &bytes);
    cr_assert_eq(cluster_map_decode(bytes, &map), TORC_OK);
    base_free(map.allocator, (void *)(uintptr_t)bytes.data, bytes.size);
    cr_assert(map.settings.version == 2 && map.limits.key_size_max == 200);
    cluster_birth_of(&map, 1, map.allocator, &birth);
    cr_assert_arr_eq(&birth.limits, &first, sizeof(first));
    cluster_birth_fini(&birth);
    end();
}

/* Only the source of the mark ends it, a repeated change does nothing, and a late copy of the change
 * that began a finished load does not close the cluster again. */
Test(settings, loading_mark_belongs_to_its_source)
{
    begin(CLUSTER_LEVEL_GUARDS);
    cr_assert_eq(set_loading("", true, 0), TORC_INVALID);
    cr_assert_eq(set_loading("a\033[2J", true, 0), TORC_INVALID);
    for (int i = 0; i < 2; i++)
        cr_assert_eq(set_loading("a", true, 0), TORC_OK);
    cr_assert(cluster_map_is_loading(&map) && map.settings.version == 1);
    cr_assert_eq(set_loading("b", true, 1), TORC_EXISTS);
    cr_assert_eq(set_loading("b", false, 1), TORC_EXISTS);
    cr_assert_eq(set_limits((struct wire_limits){100, MIB, 2 * MIB}), TORC_CONDITION);
    for (int i = 0; i < 2; i++)
        cr_assert_eq(set_loading("a", false, 1), TORC_OK);
    cr_assert_eq(set_loading("a", true, 0), TORC_STALE);
    cr_assert(!cluster_map_is_loading(&map) && map.settings.version == 2);
    end();
}

/* An older torc-admin names no kind of mark, and does not know whether the standby has a whole point. */
Test(settings, only_a_tool_that_knows_standbys_opens_one)
{
    char source[] = CLUSTER_STANDBY_SOURCE;
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.source = source;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    begin(CLUSTER_LEVEL_HISTORY);
    for (uint32_t mark = WIRE_MARK_STANDBY; mark <= WIRE_MARK_PAUSED; mark++) {
        change.begins = true;
        change.mark = mark;
        change.settings_version = map.settings.version;
        cr_assert_eq(apply(&place), TORC_OK);
        cr_assert_eq(set_loading(source, false, map.settings.version), TORC_CONDITION);
        cr_assert_eq(set_loading(source, true, map.settings.version), TORC_CONDITION);
        change.begins = false;
        change.mark = WIRE_MARK_STANDBY;
        change.settings_version = map.settings.version;
        cr_assert(apply(&place) == TORC_OK && !cluster_map_is_loading(&map));
    }
    end();
}

static enum torc_status set_history(uint64_t id, uint64_t size_max, const char *archive,
                                    uint64_t settings_version)
{
    Torc__Wire__SetHistory change = TORC__WIRE__SET_HISTORY__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.id = id;
    change.ends = archive == NULL;
    change.journal_size_max = size_max;
    if (archive != NULL)
        change.archive = (char *)(uintptr_t)archive;
    change.settings_version = settings_version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_HISTORY;
    place.set_history = &change;
    return apply(&place);
}

Test(settings, a_history_needs_its_level_and_all_its_fields)
{
    begin(CLUSTER_LEVEL_HISTORY - 1);
    cr_assert_eq(set_history(7, MIB, "a", 0), TORC_UNSUPPORTED);
    end();
    begin(CLUSTER_LEVEL_HISTORY);
    cr_assert_eq(set_history(0, MIB, "a", 0), TORC_INVALID);
    cr_assert_eq(set_history(7, CLUSTER_JOURNAL_LIMIT_MIN - 1, "a", 0), TORC_INVALID);
    cr_assert_eq(set_history(7, MIB, "", 0), TORC_INVALID);
    cr_assert_eq(set_history(7, MIB, "a\n", 0), TORC_INVALID);
    end();
}

/* Only its id changes or ends a history, a repeated change does nothing, and a late copy of the change that began
 * an ended history does not begin it again. */
Test(settings, a_cluster_has_one_history)
{
    struct base_bytes bytes;
    begin(CLUSTER_LEVEL_HISTORY);
    for (int i = 0; i < 2; i++)
        cr_assert_eq(set_history(7, MIB, "a", 0), TORC_OK);
    cr_assert_eq(set_history(8, MIB, "b", 1), TORC_EXISTS);
    cr_assert_eq(set_history(8, 0, NULL, 1), TORC_EXISTS);
    cr_assert_eq(set_history(7, MIB / 2, "a", 1), TORC_OK);
    cluster_map_encode(&map, map.allocator, &bytes);
    cr_assert_eq(cluster_map_decode(bytes, &map), TORC_OK);
    base_free(map.allocator, (void *)(uintptr_t)bytes.data, bytes.size);
    cr_assert(map.settings.history.id == 7 && map.settings.history.journal_size_max == MIB / 2);
    cr_assert_str_eq(map.settings.archive, "a");
    for (int i = 0; i < 2; i++)
        cr_assert_eq(set_history(7, 0, NULL, 2), TORC_OK);
    cr_assert_eq(set_history(7, MIB, "a", 0), TORC_STALE);
    cr_assert(map.settings.history.id == 0 && map.settings.version == 3);
    end();
}

static enum torc_status set_index(uint16_t database, bool removes)
{
    uint8_t bytes[WIRE_INDEX_SIZE_MAX];
    const struct wire_index index = {.database = database, .prefix_size = 2, .prefix = "a:"};
    Torc__Wire__SetIndex change = TORC__WIRE__SET_INDEX__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.index = (ProtobufCBinaryData){wire_index_write(bytes, &index), bytes};
    change.removes = removes;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_INDEX;
    place.set_index = &change;
    return apply(&place);
}

Test(settings, indexes_need_their_level_and_have_a_limit)
{
    struct base_bytes bytes;
    begin(CLUSTER_LEVEL_COSTS - 1);
    cr_assert_eq(set_index(0, false), TORC_UNSUPPORTED);
    end();
    begin(CLUSTER_LEVEL_COSTS);
    cr_assert_eq(set_index(WIRE_INDEX_ALL_DATABASES + 1, false), TORC_INVALID);
    for (uint16_t i = 0; i < (uint16_t)(2 * WIRE_INDEXES_MAX); i++)
        cr_assert_eq(set_index(i / 2, false), TORC_OK);
    cr_assert_eq(set_index(WIRE_INDEXES_MAX, false), TORC_CONDITION);
    cr_assert_eq(set_index(WIRE_INDEXES_MAX, true), TORC_OK);
    cr_assert_eq(set_index(3, true), TORC_OK);
    cluster_map_encode(&map, map.allocator, &bytes);
    cr_assert_eq(cluster_map_decode(bytes, &map), TORC_OK);
    base_free(map.allocator, (void *)(uintptr_t)bytes.data, bytes.size);
    cr_assert(map.indexes.count == WIRE_INDEXES_MAX - 1 && map.indexes.list[3].database == 4);
    cr_assert(map.indexes_version == map.version && map.settings.version == 0);
    end();
}
