/* Reads any bytes as a list of changes, and as an answer with a report. Whatever is accepted lies inside the
 * input, keeps the rules that routers trust, and is the same after it was written and read again. */
#include "lib/wire/changes.h"

#include "lib/base/alloc.h"
#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* `taken` are the bytes that wire_change_next has consumed for the change. */
static void change_verify(const struct wire_change *change, struct base_bytes taken, bool is_last)
{
    TORC_ASSERT(change->kind >= WIRE_CHANGE_WRITTEN &&
                change->kind <= WIRE_CHANGE_ALL_FIELDS_EXPIRED);
    bool has_name = change->kind == WIRE_CHANGE_WRITTEN || wire_change_is_expiry(change->kind);
    TORC_ASSERT(has_name == (change->name.size > 0));
    if (change->kind == WIRE_CHANGE_ALL && is_last)
        return; /* It may stand for bytes that are no change. */
    struct base_builder again = base_builder_empty(base_allocator_system());
    wire_change_append(&again, change);
    TORC_ASSERT(again.size == taken.size);
    if (change->kind >= WIRE_CHANGE_VNODE)
        again.data[1] = taken.data[1]; /* The reader ignores their database. */
    TORC_ASSERT(base_bytes_equal(base_builder_bytes(&again), taken));
    base_builder_fini(&again);
}

static void changes_verify(struct base_bytes changes)
{
    struct base_bytes rest = changes;
    struct wire_change change;
    size_t at = 0;
    while (wire_change_next(&rest, &change)) {
        TORC_ASSERT(rest.size < changes.size - at);
        size_t end = changes.size - rest.size;
        TORC_ASSERT(rest.data == changes.data + end);
        change_verify(&change, base_bytes_of(changes.data + at, end - at), rest.size == 0);
        at = end;
    }
    TORC_ASSERT(at ==
                changes.size); /* A router that skips bytes would keep stale keys in its cache. */
}

static void report_verify(struct base_bytes bytes)
{
    struct wire_answer answer;
    struct wire_report report;
    if (wire_answer_read(bytes, &answer) != TORC_OK || !wire_report_read(&answer, &report))
        return;
    TORC_ASSERT(report.leadership != 0 && report.after <= report.last);
    struct base_builder again = base_builder_empty(base_allocator_system());
    wire_report_write(&report, answer.number, &again);
    TORC_ASSERT(base_bytes_equal(base_builder_bytes(&again), answer.encoded));
    base_builder_fini(&again);
    changes_verify(report.changes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    changes_verify(base_bytes_of(data, size));
    report_verify(base_bytes_of(data, size));
    return 0;
}
