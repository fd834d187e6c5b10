#include "wire/unpack.h"

enum { KIND_BITS = 3, KIND_NUMBER = 0, KIND_SIZED = 2 }; /* The low bits of a tag. */
enum { NUMBER_SIZE_MAX = 10, TAG_SIZE_MAX = 2, LENGTH_SIZE_MAX = 4 };

struct input {
    const uint8_t *at, *end;
};

/* False: the number does not end within size_max bytes, or has more than 64 bits. */
static inline bool varint_read(struct input *input, unsigned size_max, uint64_t *ret_value)
{
    if (input->at < input->end && *input->at < 0x80) {
        *ret_value = *input->at++;
        return true;
    }
    uint64_t value = 0;
    for (unsigned i = 0; i < size_max && input->at < input->end; i++) {
        uint8_t byte = *input->at++;
        value |= (uint64_t)(byte & 0x7f) << 7 * i;
        if (byte < 0x80) {
            *ret_value = value;
            return i + 1 < NUMBER_SIZE_MAX || byte <= 1;
        }
    }
    return false;
}

static inline bool sized_read(struct input *input, struct base_bytes *ret_bytes)
{
    uint64_t size;
    if (!varint_read(input, LENGTH_SIZE_MAX, &size) || size > (uint64_t)(input->end - input->at))
        return false;
    *ret_bytes = base_bytes_of(input->at, (size_t)size);
    input->at += size;
    return true;
}

/* Moves behind the next tag if it is this one. */
static inline bool tag_skip(struct input *input, uint64_t tag)
{
    struct input rest = *input;
    uint64_t next;
    if (!varint_read(&rest, TAG_SIZE_MAX, &next) || next != tag)
        return false;
    *input = rest;
    return true;
}

static inline void *member_at(ProtobufCMessage *message, unsigned offset)
{
    return (char *)message + offset;
}

/* ---- Fields ---- */

static inline bool number_take(const ProtobufCFieldDescriptor *field, void *member,
                               struct input *input)
{
    uint64_t value;
    if (field->label != PROTOBUF_C_LABEL_NONE || !varint_read(input, NUMBER_SIZE_MAX, &value))
        return false;
    if (field->type == PROTOBUF_C_TYPE_UINT64)
        *(uint64_t *)member = value;
    else if (field->type == PROTOBUF_C_TYPE_UINT32)
        *(uint32_t *)member = (uint32_t)value;
    else if (field->type == PROTOBUF_C_TYPE_BOOL)
        *(protobuf_c_boolean *)member = value != 0;
    else
        return false;
    return true;
}

static bool bytes_take(ProtobufCBinaryData *member, ProtobufCAllocator *arena,
                       struct base_bytes bytes)
{
    uint8_t *copy = bytes.size == 0 ? NULL : arena->alloc(arena->allocator_data, bytes.size);
    if (copy == NULL)
        return false;
    *member = (ProtobufCBinaryData){bytes.size, memcpy(copy, bytes.data, bytes.size)};
    return true;
}

/* Takes a packed list. Each number has at least one byte. */
static bool numbers_take(uint32_t **member, size_t *count, ProtobufCAllocator *arena,
                         struct base_bytes bytes)
{
    struct input input = {bytes.data, bytes.data + bytes.size};
    *member =
        bytes.size == 0 ? NULL : arena->alloc(arena->allocator_data, bytes.size * sizeof(**member));
    for (uint64_t value; *member != NULL && varint_read(&input, NUMBER_SIZE_MAX, &value);) {
        (*member)[(*count)++] = (uint32_t)value;
        if (input.at == input.end)
            return true;
    }
    return false;
}

/* Takes the message `bytes`, and those that follow it directly in the same field. Returns the place behind the last
 * one, or NULL. */
/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level down in the descriptors. */
static const uint8_t *messages_take(const ProtobufCFieldDescriptor *field,
                                    ProtobufCMessage *message, ProtobufCAllocator *arena,
                                    struct base_bytes bytes, struct input input)
{
    uint64_t tag = (uint64_t)field->id << KIND_BITS | KIND_SIZED;
    size_t count = 1;
    struct base_bytes skipped;
    for (struct input ahead = input; tag_skip(&ahead, tag); count++) {
        if (!sized_read(&ahead, &skipped))
            return NULL;
    }
    ProtobufCMessage **list =
        arena->alloc(arena->allocator_data, count * sizeof(ProtobufCMessage *));
    if (list == NULL)
        return NULL;
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && !(tag_skip(&input, tag) && sized_read(&input, &bytes)))
            return NULL;
        list[i] = wire_unpack_usual(field->descriptor, arena, bytes);
        if (list[i] == NULL)
            return NULL;
    }
    *(ProtobufCMessage ***)member_at(message, field->offset) = list;
    *(size_t *)member_at(message, field->quantifier_offset) = count;
    return input.at;
}

/* Returns the place behind the field, or NULL. A second occurrence of a message or list would have to be merged
 * with the first. */
/* NOLINTNEXTLINE(misc-no-recursion): as above. */
static const uint8_t *sized_take(const ProtobufCFieldDescriptor *field, ProtobufCMessage *message,
                                 ProtobufCAllocator *arena, struct input input)
{
    void *member = member_at(message, field->offset);
    struct base_bytes bytes;
    bool is_taken = false;
    if (!sized_read(&input, &bytes))
        return NULL;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        size_t *count = member_at(message, field->quantifier_offset);
        if (*count == 0 && field->type == PROTOBUF_C_TYPE_MESSAGE)
            return messages_take(field, message, arena, bytes, input);
        is_taken = *count == 0 && field->type == PROTOBUF_C_TYPE_UINT32 &&
                   numbers_take(member, count, arena, bytes);
    } else if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        ProtobufCMessage **nested = member;
        is_taken = *nested == NULL &&
                   (*nested = wire_unpack_usual(field->descriptor, arena, bytes)) != NULL;
    } else if (field->type == PROTOBUF_C_TYPE_BYTES && field->label == PROTOBUF_C_LABEL_NONE) {
        is_taken = bytes_take(member, arena, bytes);
    }
    return is_taken ? input.at : NULL;
}

/* ---- Messages ---- */

/* Descriptors are sorted by number, and most numbers have no gaps before them. NULL: there is no such field. */
static inline const ProtobufCFieldDescriptor *
field_find(const ProtobufCMessageDescriptor *descriptor, uint64_t id)
{
    uint64_t end = id < descriptor->n_fields ? id : descriptor->n_fields;
    for (; end > 0; end--) {
        if (descriptor->fields[end - 1].id == id)
            return &descriptor->fields[end - 1];
    }
    return NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): as above. */
ProtobufCMessage *wire_unpack_usual(const ProtobufCMessageDescriptor *descriptor,
                                    ProtobufCAllocator *arena, struct base_bytes bytes)
{
    ProtobufCMessage *message = arena->alloc(arena->allocator_data, descriptor->sizeof_message);
    if (message == NULL)
        return NULL;
    descriptor->message_init(message);
    if (bytes.size == 0)
        return message;
    for (struct input input = {bytes.data, bytes.data + bytes.size}; input.at < input.end;) {
        uint64_t tag;
        if (!varint_read(&input, TAG_SIZE_MAX, &tag))
            return NULL;
        const ProtobufCFieldDescriptor *field = field_find(descriptor, tag >> KIND_BITS);
        uint64_t kind = tag % (1 << KIND_BITS);
        if (field == NULL || (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0)
            return NULL;
        if (kind == KIND_NUMBER) {
            if (!number_take(field, member_at(message, field->offset), &input))
                return NULL;
        } else if (kind != KIND_SIZED ||
                   (input.at = sized_take(field, message, arena, input)) == NULL) {
            return NULL;
        }
    }
    return message;
}
