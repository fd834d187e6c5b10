#include "router/command/keyspace.h"

#include <criterion/criterion.h>

#include "tests/unit/router/with_shard.h"

Test(keyspace, letters_have_the_bits_that_maps_store)
{
    uint32_t classes = 0;
    cr_assert(router_keyspace_read(base_bytes_text("Ex"), &classes) && classes == 0x1040);
    cr_assert(router_keyspace_read(base_bytes_text("AKnm"), &classes) && classes == 0x2fff);
    cr_assert(!router_keyspace_read(base_bytes_text("Eq"), &classes));
    cr_assert(!router_keyspace_read(base_bytes_of("E\0", 2), &classes));
}

Test(keyspace, config_get_has_the_order_of_redis)
{
    with_shard_begin_events("mEtdxezhsl$gK");
    with_shard_expect(0, "CONFIG GET notify-keyspace-events|",
                      "*2|$22|notify-keyspace-events|$4|AKEm|");
    with_shard_end();
}
