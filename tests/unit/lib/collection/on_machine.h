/*
 * tests/unit/lib/collection/on_machine -- collections in the state machine of tests/lib/machine_fixture.h.
 */
#ifndef TORC_TESTS_UNIT_LIB_COLLECTION_ON_MACHINE_H
#define TORC_TESTS_UNIT_LIB_COLLECTION_ON_MACHINE_H

#include "tests/lib/machine_fixture.h"
#include "tests/unit/lib/collection/lines.h"

/* Makes a machine of feature level 11. Its pages have 128 to 2048 bytes, and its values up to 64 KiB. */
void on_machine_init(struct fixture *fixture, uint32_t page_size);

/* Applies the CALL for a line (lines.h). Returns its reply, or "too large", "damaged" or "refused". */
const char *on_machine_call(struct fixture *fixture, const char *text);

/* Adds the REMOVE_EXPIRED that a leader would propose a moment later. False: nothing is due. */
bool on_machine_add_removal(struct fixture *fixture);

/* Applies such removals until nothing is due. Returns their number. */
unsigned on_machine_free_garbage(struct fixture *fixture);

#endif /* TORC_TESTS_UNIT_LIB_COLLECTION_ON_MACHINE_H */
