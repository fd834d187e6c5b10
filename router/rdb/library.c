#include "router/rdb/library.h"

bool rdb_library_next(struct rdb_input *input, struct base_builder *text)
{
    if (input->rest.size == 0 ||
        !rdb_input_expect(input, rdb_big_endian_read(input, 1) == RDB_LIBRARY_CODE))
        return false;
    (void)rdb_string_read(input, text);
    return rdb_input_is_ok(input);
}

void rdb_library_write(struct base_builder *out, struct base_bytes text)
{
    rdb_byte_write(out, RDB_LIBRARY_CODE);
    rdb_string_write_exact(out, text);
}
