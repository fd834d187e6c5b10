/* Skims any bytes with several strides. Each operation lies inside the input, and skipping returns the same
 * operations as taking them one by one. As far as the requests are valid, these are the operations that the
 * checking reader of lib/wire/op.h returns. */
#include "lib/wire/skim.h"

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool lies_in(struct base_bytes part, struct base_bytes whole)
{
    return part.size <= whole.size && part.data >= whole.data &&
           part.data + part.size <= whole.data + whole.size;
}

static bool is_same(const struct wire_op *one, const struct wire_op *other)
{
    return one->type == other->type && one->condition == other->condition && one->a == other->a &&
           one->key.data == other->key.data && one->key.size == other->key.size &&
           one->value.data == other->value.data && one->value.size == other->value.size;
}

static bool skim_one(struct wire_skim *skim, struct wire_op *ret_op)
{
    return wire_skim_next(skim, &(uint32_t){0}, ret_op);
}

static void stride_verify(struct base_bytes bytes, uint32_t stride)
{
    struct wire_skim skipping = {.requests = bytes}, single = {.requests = bytes};
    struct wire_op op, wanted;
    bool is_comparable = true;
    for (size_t count = 1;; count++) {
        /* `single` stops at a broken operation, but `skipping` may pass its whole request unread. */
        for (uint32_t i = 0; i <= stride && is_comparable; i++)
            is_comparable = skim_one(&single, &wanted);
        uint32_t skip = stride;
        bool is_found = wire_skim_next(&skipping, &skip, &op);
        TORC_ASSERT(skip <= stride);
        TORC_ASSERT(!is_comparable || (is_found && is_same(&op, &wanted)));
        if (!is_found)
            return;
        TORC_ASSERT(skip == 0 && count <= bytes.size / WIRE_OP_HEADER_SIZE);
        TORC_ASSERT(lies_in(op.key, bytes) && lies_in(op.value, bytes));
    }
}

static void valid_requests_verify(struct base_bytes bytes)
{
    static const struct wire_limits limits = {1024, 16384, 65536};
    struct wire_skim skim = {.requests = bytes};
    struct wire_request request;
    while (wire_request_read(bytes, &limits, &request) == TORC_OK) {
        struct wire_op op, wanted;
        for (size_t cursor = 0; wire_op_next(&request, &cursor, &wanted);) {
            bool is_found = skim_one(&skim, &op);
            TORC_ASSERT(is_found && is_same(&op, &wanted));
        }
        bytes = base_bytes_of(bytes.data + request.encoded.size, bytes.size - request.encoded.size);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint32_t strides[] = {0, 1, 2, 5, 100, UINT16_MAX};
    for (size_t i = 0; i < sizeof(strides) / sizeof(strides[0]); i++)
        stride_verify(base_bytes_of(data, size), strides[i]);
    valid_requests_verify(base_bytes_of(data, size));
    return 0;
}
