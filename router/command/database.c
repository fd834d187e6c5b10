/*
 * router/command/database -- the database of a key, and the number of a database in a command.
 */
#include "lib/base/number.h"
#include "router/command/command_int.h"

#include "lib/base/key.h"
#include "router/resp/empty_key.h"

const char router_database_out_of_range[] = "ERR DB index is out of range";

struct base_bytes router_key_in(struct router *router, uint8_t database, struct base_bytes name)
{
    struct base_builder *key = &router->command_state->key;
    name = router_key_stored(name);
    if (base_key_head_size(database, name) == 0)
        return name;
    base_builder_clear(key);
    return base_key_write(base_builder_grow(key, BASE_KEY_HEAD_SIZE + name.size), database, name);
}

const char *router_database_read(const struct router *router, struct base_bytes word,
                                 uint8_t *ret_database)
{
    int64_t index;
    if (!base_number_read(word, &index))
        return "ERR value is not an integer or out of range";
    if (index < INT32_MIN || index > INT32_MAX)
        return "ERR value is out of range, value must between -2147483648 and 2147483647";
    if (index < 0 || index >= router->config.databases)
        return router_database_out_of_range;
    *ret_database = (uint8_t)index;
    return NULL;
}
