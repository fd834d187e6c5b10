/* Checks at compile time that the statuses in router/torc.h have the same numbers as those in
 * lib/base/status. */
#include "router/torc.h"

#include "lib/base/status_list.h"

enum {
#define NUMBER(name, text) NUMBER_OF_##name,
    TORC_STATUS_LIST(NUMBER)
#undef NUMBER
};

#define SAME(name, text)                                                                           \
    static_assert((int)(name) == (int)NUMBER_OF_##name, #name " is another number in "             \
                                                              "lib/base/status");
TORC_STATUS_LIST(SAME)
#undef SAME
