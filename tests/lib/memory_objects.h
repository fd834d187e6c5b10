/*
 * tests/lib/memory_objects -- a store of objects in memory, for tests and the simulator.
 */
#ifndef TORC_TESTS_LIB_MEMORY_OBJECTS_H
#define TORC_TESTS_LIB_MEMORY_OBJECTS_H

#include "admin/data/objects/objects.h"

/* An empty store, which lives until its last handle is closed. */
struct admin_objects *admin_objects_memory(void);

#endif /* TORC_TESTS_LIB_MEMORY_OBJECTS_H */
