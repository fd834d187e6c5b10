#include "lib/value/hll.h"

#include "lib/base/assert.h"

enum {
    FORM_AT = 4,
    FORM_DENSE = 0,
    FORM_SPARSE = 1,
    COUNT_AT = 8,
    OUTDATED_AT = 15,
    OUTDATED = 0x80,

    RUN_OF_RANK = 0x80,
    RUN_IS_LONG = 0x40,
    RANK_RUN_MAX = 4,
    SHORT_RUN_MAX = 64,
    SPARSE_RANK_MAX = 32,

    SORTED_IN_PLACE_MAX = 128, /* More elements are sorted by way of an array of all registers. */
};

/* ---- The header ---- */

enum value_hll_form value_hll_form(struct base_bytes value)
{
    if (value.size < VALUE_HLL_HEADER_SIZE || memcmp(value.data, "HYLL", FORM_AT) != 0)
        return VALUE_HLL_NONE;
    if (value.data[FORM_AT] == FORM_SPARSE)
        return VALUE_HLL_SPARSE;
    return value.data[FORM_AT] == FORM_DENSE && value.size == VALUE_HLL_DENSE_SIZE ? VALUE_HLL_DENSE
                                                                                   : VALUE_HLL_NONE;
}

struct base_bytes value_hll_empty(void)
{
    static const uint8_t empty[] = {
        'H', 'Y', 'L', 'L', FORM_SPARSE, [OUTDATED_AT] = OUTDATED, RUN_IS_LONG | 0x3f, 0xff};
    return base_bytes_of(empty, sizeof(empty));
}

bool value_hll_stored_count(struct base_bytes value, uint64_t *ret_count)
{
    *ret_count = base_get_le64(value.data + COUNT_AT);
    return (value.data[OUTDATED_AT] & OUTDATED) == 0;
}

static void header_write(uint8_t *at, struct base_bytes old, uint8_t form)
{
    memcpy(at, old.data, VALUE_HLL_HEADER_SIZE);
    at[FORM_AT] = form;
    at[OUTDATED_AT] |= OUTDATED;
}

/* ---- Updates ---- */

struct update {
    uint32_t index;
    uint8_t rank;
};

static struct update update_read(const uint8_t *at)
{
    return (struct update){base_get_le16(at), at[2]};
}

static void update_write(uint8_t *at, struct update update)
{
    base_put_le16(at, (uint16_t)update.index);
    at[2] = update.rank;
}

/* Austin Appleby's MurmurHash64A. The seed is part of the stored form. */
static uint64_t murmur(struct base_bytes bytes)
{
    const uint64_t seed = 0xadc83b19, factor = UINT64_C(0xc6a4a7935bd1e995);
    const unsigned shift = 47;
    uint64_t hash = seed ^ (bytes.size * factor);
    size_t at = 0;
    for (; bytes.size - at >= 8; at += 8) {
        uint64_t word = base_get_le64(bytes.data + at) * factor;
        hash = (hash ^ (word ^ word >> shift) * factor) * factor;
    }
    for (size_t i = at; i < bytes.size; i++)
        hash ^= (uint64_t)bytes.data[i] << 8 * (i - at);
    if (at < bytes.size)
        hash *= factor;
    hash = (hash ^ hash >> shift) * factor;
    return hash ^ hash >> shift;
}

/* The low bits of the hash are the index. The rank is the place of the lowest 1 among the others. */
static struct update update_of(struct base_bytes element)
{
    uint64_t hash = murmur(element), stop = UINT64_C(1) << (VALUE_HLL_RANK_MAX - 1);
    return (struct update){(uint32_t)(hash % VALUE_HLL_REGISTERS),
                           (uint8_t)(__builtin_ctzll(hash >> VALUE_HLL_INDEX_BITS | stop) + 1)};
}

static size_t updates_of_few(const struct base_bytes *elements, size_t count, uint8_t *list)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        struct update update = update_of(elements[i]);
        size_t at = 0;
        while (at < size && update_read(list + at).index < update.index)
            at += VALUE_HLL_UPDATE_SIZE;
        if (at == size || update_read(list + at).index > update.index) {
            memmove(list + at + VALUE_HLL_UPDATE_SIZE, list + at, size - at);
            size += VALUE_HLL_UPDATE_SIZE;
        } else if (update_read(list + at).rank >= update.rank) {
            continue;
        }
        update_write(list + at, update);
    }
    return size;
}

static size_t updates_of_many(const struct base_bytes *elements, size_t count, uint8_t *list)
{
    uint8_t registers[VALUE_HLL_REGISTERS] = {0};
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        struct update update = update_of(elements[i]);
        if (update.rank > registers[update.index])
            registers[update.index] = update.rank;
    }
    for (uint32_t index = 0; index < VALUE_HLL_REGISTERS; index++) {
        if (registers[index] == 0)
            continue;
        update_write(list + size, (struct update){index, registers[index]});
        size += VALUE_HLL_UPDATE_SIZE;
    }
    return size;
}

size_t value_hll_updates(const struct base_bytes *elements, size_t count, uint8_t *at)
{
    return count <= SORTED_IN_PLACE_MAX ? updates_of_few(elements, count, at)
                                        : updates_of_many(elements, count, at);
}

bool value_hll_updates_are_valid(struct base_bytes updates)
{
    uint32_t index_min = 0;
    if (updates.size % VALUE_HLL_UPDATE_SIZE != 0)
        return false;
    for (size_t at = 0; at < updates.size; at += VALUE_HLL_UPDATE_SIZE) {
        struct update update = update_read(updates.data + at);
        if (update.index < index_min || update.index >= VALUE_HLL_REGISTERS || update.rank == 0 ||
            update.rank > VALUE_HLL_RANK_MAX)
            return false;
        index_min = update.index + 1;
    }
    return true;
}

/* ---- Dense registers. Four of them share a *cell* of three bytes. ---- */

enum { CELL_SIZE = 3, CELL_REGISTERS = 4, REGISTER_BITS = 6, REGISTER_MASK = 0x3f };

static size_t cell_at(uint32_t index)
{
    return VALUE_HLL_HEADER_SIZE + (size_t)(index / CELL_REGISTERS) * CELL_SIZE;
}

static uint32_t cell_read(const uint8_t *at)
{
    return base_get_le16(at) | (uint32_t)at[2] << 16;
}

static uint8_t dense_get(const uint8_t *value, uint32_t index)
{
    return (cell_read(value + cell_at(index)) >> index % CELL_REGISTERS * REGISTER_BITS) &
           REGISTER_MASK;
}

static void dense_raise(uint8_t *value, struct update update)
{
    uint8_t *at = value + cell_at(update.index), old = dense_get(value, update.index);
    if (old >= update.rank)
        return;
    uint32_t cell = cell_read(at) + ((uint32_t)(update.rank - old)
                                     << update.index % CELL_REGISTERS * REGISTER_BITS);
    base_put_le16(at, (uint16_t)cell);
    at[2] = (uint8_t)(cell >> 16);
}

struct value_range value_hll_dense_bytes(struct base_bytes updates)
{
    if (updates.size == 0)
        return (struct value_range){0, 0};
    size_t first = cell_at(update_read(updates.data).index);
    size_t last = cell_at(update_read(updates.data + updates.size - VALUE_HLL_UPDATE_SIZE).index);
    return (struct value_range){first, last + CELL_SIZE - first};
}

/* The patch reaches from the first changed byte to the last. */
static enum value_hll_outcome dense_patch(struct base_bytes value, struct base_bytes updates,
                                          struct value_hll_change *change)
{
    change->end = 0;
    for (size_t at = 0; at < updates.size; at += VALUE_HLL_UPDATE_SIZE) {
        struct update update = update_read(updates.data + at);
        if (dense_get(value.data, update.index) >= update.rank)
            continue;
        if (change->end == 0)
            change->at = change->end =
                (value.data[OUTDATED_AT] & OUTDATED) != 0 ? cell_at(update.index) : OUTDATED_AT;
        size_t end = cell_at(update.index) + CELL_SIZE;
        memcpy(change->bytes + change->end, value.data + change->end, end - change->end);
        change->end = end;
        dense_raise(change->bytes, update);
    }
    if (change->end == 0)
        return VALUE_HLL_SAME;
    if (change->at == OUTDATED_AT)
        change->bytes[OUTDATED_AT] |= OUTDATED;
    return VALUE_HLL_PATCHED;
}

/* ---- Reading runs ---- */

/* The current run has the registers from `first` on, and before `end`. */
struct reader {
    const uint8_t *at, *limit; /* The bytes behind the current run. */
    uint32_t first, end;
    uint8_t rank;
};

static struct reader reader_of(struct base_bytes value)
{
    return (struct reader){.at = value.data + VALUE_HLL_HEADER_SIZE,
                           .limit = value.data + value.size};
}

/* False: there is no further run, or it passes the last register. */
static inline bool run_next(struct reader *reader)
{
    if (reader->at == reader->limit)
        return false;
    uint32_t byte = *reader->at++, count = byte % SHORT_RUN_MAX;
    reader->rank = 0;
    if ((byte & RUN_OF_RANK) != 0) {
        reader->rank = (uint8_t)(byte / RANK_RUN_MAX % SPARSE_RANK_MAX + 1);
        count = byte % RANK_RUN_MAX;
    } else if ((byte & RUN_IS_LONG) != 0) {
        if (reader->at == reader->limit)
            return false;
        count = count << 8 | *reader->at++;
    }
    reader->first = reader->end;
    reader->end += count + 1;
    return reader->end <= VALUE_HLL_REGISTERS;
}

static const uint64_t each_byte = UINT64_MAX / 0xff;

/* Has a 1 in each byte of the word that would be a run of zeros. */
static inline uint64_t zeros_in(uint64_t word)
{
    return ~word >> 7 & each_byte;
}

/* The number of registers in the first `count` runs of the word, which have one byte each. Its other bytes
 * must be 0. */
static inline uint32_t registers_in(uint64_t word, uint32_t count)
{
    const uint64_t each_pair = UINT64_MAX / 0xffff;
    uint64_t counts =
        word & (zeros_in(word) * (SHORT_RUN_MAX - 1) | each_byte * (RANK_RUN_MAX - 1));
    uint64_t sums = (counts + (counts >> 8)) & each_pair * 0xff;
    return count + (uint32_t)(sums * each_pair >> 48);
}

/* Whether one of the bytes under the mask is a run of the same rank as the byte behind it. */
static inline bool has_equal_neighbours(uint64_t word, uint64_t mask)
{
    uint64_t ranks = word & (zeros_in(word) ^ each_byte) * (0x100 - RANK_RUN_MAX);
    uint64_t differences = (ranks ^ ranks >> 8) | ~mask;
    return ((differences - each_byte) & ~differences & each_byte << 7) != 0;
}

/* The compiler works on all lanes at once. A comparison makes each lane 0 or -1. */
typedef int8_t lanes __attribute__((vector_size(16)));

/* Passes 32 runs of one byte at a time, as four steps of runs_skip would. Large values have few other runs. */
static inline bool blocks_skip(struct reader *reader, uint32_t bound)
{
    const uint64_t each_pair = UINT64_MAX / 0xffff;
    const uint8_t *first = reader->at;
    for (lanes bytes[2]; reader->limit - reader->at >= (ptrdiff_t)sizeof(bytes);) {
        uint64_t longs[2], counts[2];
        memcpy(bytes, reader->at, sizeof(bytes));
        /* The lanes are signed, so a run of a rank is negative. */
        lanes is_long = (bytes[0] >= RUN_IS_LONG) | (bytes[1] >= RUN_IS_LONG);
        lanes sums = (bytes[0] & (((bytes[0] >= 0) & (SHORT_RUN_MAX - 1)) | (RANK_RUN_MAX - 1))) +
                     (bytes[1] & (((bytes[1] >= 0) & (SHORT_RUN_MAX - 1)) | (RANK_RUN_MAX - 1)));
        memcpy(longs, &is_long, sizeof(longs));
        memcpy(counts, &sums, sizeof(counts));
        uint64_t sum = counts[0] + counts[1]; /* No byte exceeds 4 * 63. */
        sum = (sum & each_pair * 0xff) + (sum >> 8 & each_pair * 0xff);
        uint32_t count = sizeof(bytes) + (uint32_t)(sum * each_pair >> 48);
        if ((longs[0] | longs[1]) != 0 || reader->end + count >= bound)
            break;
        reader->at += sizeof(bytes);
        reader->end += count;
    }
    return reader->at > first;
}

/* Passes several runs at a time, while they end before the register `bound`. Call run_next afterwards.
 *
 * The caller copies these runs as they are, and joins equal neighbours among all others. So the stored
 * bytes depend on where this function passes eight runs of one byte. It passes any other runs only if
 * joining would leave them unchanged. */
static inline void runs_skip(struct reader *reader, uint32_t bound)
{
    struct reader next = *reader;
    bool joins_last = run_next(&next) && next.rank == reader->rank;
    joins_last &= !blocks_skip(reader, bound);
    while (reader->limit - reader->at >= 8) {
        uint64_t word = base_get_le64(reader->at), long_runs = word >> 6 & zeros_in(word);
        uint32_t size = 8, count;
        if (long_runs == 0) {
            count = registers_in(word, 8);
        } else { /* Up to the end of the first long run. */
            uint32_t shorts = (uint32_t)__builtin_ctzll(long_runs) / 8;
            uint64_t mask = (UINT64_C(1) << 8 * shorts) - 1;
            const uint8_t *run = reader->at + shorts;
            if (reader->limit - run < 3 || joins_last)
                return;
            count = ((uint32_t)run[0] % SHORT_RUN_MAX << 8 | run[1]) + 1;
            if (count <= SHORT_RUN_MAX || (run[2] & RUN_OF_RANK) == 0 ||
                has_equal_neighbours(word, mask))
                return;
            count += registers_in(word & mask, shorts);
            size = shorts + 2;
        }
        if (reader->end + count >= bound)
            return;
        reader->at += size;
        reader->end += count;
        joins_last = false;
        if (long_runs != 0)
            (void)blocks_skip(reader, bound);
    }
}

static bool is_read_whole(const struct reader *reader)
{
    return reader->end == VALUE_HLL_REGISTERS && reader->at == reader->limit;
}

/* ---- Writing runs ---- */

/* Joins equal neighbours, so it holds the last run back. */
struct writer {
    uint8_t *value;
    size_t size;
    uint32_t count;
    uint8_t rank;
    bool overflows; /* The registers need the dense form. */
};

static void bytes_add(struct writer *writer, const uint8_t *bytes, size_t size)
{
    writer->overflows |= size > VALUE_HLL_SPARSE_SIZE_MAX - writer->size;
    if (writer->overflows)
        return;
    memcpy(writer->value + writer->size, bytes, size);
    writer->size += size;
}

static void run_flush(struct writer *writer)
{
    writer->overflows |= writer->rank > SPARSE_RANK_MAX;
    while (writer->count > 0) {
        uint32_t count =
            writer->rank > 0 && writer->count > RANK_RUN_MAX ? RANK_RUN_MAX : writer->count;
        uint8_t last = (uint8_t)(count - 1);
        if (writer->rank > 0)
            last |= (uint8_t)(RUN_OF_RANK | (writer->rank - 1) * RANK_RUN_MAX);
        else if (count > SHORT_RUN_MAX)
            bytes_add(writer, &(uint8_t){(uint8_t)(RUN_IS_LONG | (count - 1) >> 8)}, 1);
        bytes_add(writer, &last, 1);
        writer->count -= count;
    }
}

static void run_add(struct writer *writer, uint8_t rank, uint32_t count)
{
    if (count == 0)
        return;
    if (rank != writer->rank)
        run_flush(writer);
    writer->rank = rank;
    writer->count += count;
}

static struct writer writer_of(uint8_t *at, struct base_bytes old)
{
    header_write(at, old, FORM_SPARSE);
    return (struct writer){.value = at, .size = VALUE_HLL_HEADER_SIZE};
}

/* ---- Raising registers of a sparse value ---- */

/* Copies the runs that are far from any update. If no register rises, it reads no run behind the last update, and so
 * finds no damage there. */
static enum value_hll_outcome sparse_rewrite(struct base_bytes value, struct base_bytes updates,
                                             struct writer *writer)
{
    struct reader reader = reader_of(value);
    uint32_t done = 0; /* The registers before this one are with the writer. */
    size_t at = 0;
    bool rises = false;
    while (reader.end < VALUE_HLL_REGISTERS && (rises || at < updates.size)) {
        const uint8_t *from = reader.at;
        /* A run that follows an update may have to be joined with it. */
        if (at == 0 || update_read(updates.data + at - VALUE_HLL_UPDATE_SIZE).index + 1 < done)
            runs_skip(&reader, at < updates.size ? update_read(updates.data + at).index
                                                 : VALUE_HLL_REGISTERS);
        if (reader.at > from) {
            run_flush(writer);
            bytes_add(writer, from, (size_t)(reader.at - from));
        }
        if (!run_next(&reader))
            return VALUE_HLL_DAMAGED;
        for (done = reader.first; at < updates.size; at += VALUE_HLL_UPDATE_SIZE) {
            struct update update = update_read(updates.data + at);
            if (update.index >= reader.end)
                break;
            rises |= update.rank > reader.rank;
            run_add(writer, reader.rank, update.index - done);
            run_add(writer, update.rank > reader.rank ? update.rank : reader.rank, 1);
            done = update.index + 1;
        }
        run_add(writer, reader.rank, reader.end - done);
        done = reader.end;
    }
    if (!rises)
        return VALUE_HLL_SAME;
    run_flush(writer);
    return is_read_whole(&reader) ? VALUE_HLL_REPLACED : VALUE_HLL_DAMAGED;
}

static void dense_begin(uint8_t *at, struct base_bytes old)
{
    header_write(at, old, FORM_DENSE);
    memset(at + VALUE_HLL_HEADER_SIZE, 0, VALUE_HLL_DENSE_SIZE - VALUE_HLL_HEADER_SIZE);
}

static void sparse_to_dense(struct base_bytes value, struct base_bytes updates, uint8_t *dense)
{
    dense_begin(dense, value);
    for (struct reader reader = reader_of(value); run_next(&reader);) {
        for (uint32_t index = reader.first; reader.rank > 0 && index < reader.end; index++)
            dense_raise(dense, (struct update){index, reader.rank});
    }
    for (size_t at = 0; at < updates.size; at += VALUE_HLL_UPDATE_SIZE)
        dense_raise(dense, update_read(updates.data + at));
}

enum value_hll_outcome value_hll_raise(struct base_bytes value, struct base_bytes updates,
                                       struct value_hll_change *ret_change)
{
    enum value_hll_form form = value_hll_form(value);
    TORC_ASSERT(form != VALUE_HLL_NONE);
    if (form == VALUE_HLL_DENSE)
        return dense_patch(value, updates, ret_change);
    struct writer writer = writer_of(ret_change->bytes, value);
    enum value_hll_outcome outcome = sparse_rewrite(value, updates, &writer);
    if (outcome != VALUE_HLL_REPLACED)
        return outcome;
    if (writer.overflows)
        sparse_to_dense(value, updates, ret_change->bytes);
    ret_change->at = 0;
    ret_change->end = writer.overflows ? VALUE_HLL_DENSE_SIZE : writer.size;
    return VALUE_HLL_REPLACED;
}

/* ---- All registers ---- */

static void register_raise(uint8_t *at, uint8_t rank)
{
    *at = rank > *at ? rank : *at;
}

bool value_hll_merge(struct base_bytes value, uint8_t *registers)
{
    enum value_hll_form form = value_hll_form(value);
    TORC_ASSERT(form != VALUE_HLL_NONE);
    if (form == VALUE_HLL_DENSE) {
        for (uint32_t index = 0; index < VALUE_HLL_REGISTERS; index += CELL_REGISTERS) {
            uint32_t cell = cell_read(value.data + cell_at(index));
            for (uint32_t i = 0; i < CELL_REGISTERS; i++, cell >>= REGISTER_BITS)
                register_raise(registers + index + i, cell & REGISTER_MASK);
        }
        return true;
    }
    struct reader reader = reader_of(value);
    while (reader.end < VALUE_HLL_REGISTERS && run_next(&reader)) {
        for (uint32_t index = reader.first; reader.rank > 0 && index < reader.end; index++)
            register_raise(registers + index, reader.rank);
    }
    return is_read_whole(&reader);
}

size_t value_hll_write(struct base_bytes old, const uint8_t *registers, bool may_be_sparse,
                       uint8_t *at)
{
    struct writer writer = writer_of(at, old);
    writer.overflows = !may_be_sparse;
    for (uint32_t index = 0; index < VALUE_HLL_REGISTERS && !writer.overflows; index++)
        run_add(&writer, registers[index], 1);
    run_flush(&writer);
    if (!writer.overflows)
        return writer.size;
    dense_begin(at, old);
    for (uint32_t index = 0; index < VALUE_HLL_REGISTERS; index++)
        dense_raise(at, (struct update){index, registers[index]});
    return VALUE_HLL_DENSE_SIZE;
}
