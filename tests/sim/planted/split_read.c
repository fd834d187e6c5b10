/* The planted bugs of reads over several groups that need code of their own. lib/base/mutant.h says what each does. */
#include "router/courier/courier_int.h"
#include "tests/sim/planted/narrow.h"
#include "tests/sim/planted/wrap.h"

WRAP(router_split_read_done);
enum router_split_step wrapped_router_split_read_done(struct router_courier *courier,
                                                      struct router_split_read *read, uint32_t part,
                                                      const struct router_outcome *outcome)
{
    TORC_ONLY_IF(READ_CONFIRMS_ONE_GROUP, part > 0);
    return real_router_split_read_done(courier, read, part, outcome);
}
