#include "router/rdb/file.h"

#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"
#include "router/rdb/crc64.h"
#include "router/rdb/library.h"
#include "router/rdb/value_int.h"

enum {
    FORM_MODULE = 7,
    FORM_ARRAY = 28,
    /* Redis Enterprise puts these two before a key. Each has one number. */
    CODE_RAM_IDLE_TIME = 107,
    CODE_SLOT_NUMBER = 121,
    CODE_KEY_DATA = 243, /* In Valkey: a slot that is being imported. */
    CODE_SLOT_SIZES,
    CODE_FUNCTIONS = RDB_LIBRARY_CODE,
    CODE_MODULE_DATA = 247,
    CODE_IDLE_TIME,
    CODE_FREQUENCY,
    CODE_FACT,
    CODE_DATABASE_SIZES,
    CODE_EXPIRY_MS,
    CODE_EXPIRY_S,
    CODE_DATABASE,
    CODE_END,
};

/* A container has small elements beside a large one, or a large field with a large value. */
enum { CONTAINER_SLACK = 1 << 20 };

enum { TRANSFER_MARK_SIZE = 40 };

/* ---- The head ---- */

static enum rdb_flaw magic_read(struct rdb_file *file)
{
    struct rdb_facts *facts = &file->facts;
    uint64_t size = file->config.source.size;
    struct base_bytes magic =
        rdb_bytes_read(&file->input, size < RDB_MAGIC_SIZE ? size : RDB_MAGIC_SIZE);
    if (magic.size == 0)
        return RDB_FLAW_TRUNCATED;
    memcpy(facts->magic, magic.data, magic.size);
    facts->is_valkey = magic.data[0] == 'V';
    struct base_bytes name = base_bytes_text(facts->is_valkey ? "VALKEY" : "REDIS");
    if (memcmp(magic.data, name.data, name.size < magic.size ? name.size : magic.size) != 0)
        return RDB_FLAW_FOREIGN;
    if (magic.size < RDB_MAGIC_SIZE)
        return RDB_FLAW_TRUNCATED;
    uint64_t number;
    unsigned version = base_number_read_unsigned(base_slice_from(magic, name.size), &number)
                           ? (unsigned)number
                           : 0;
    bool is_known = facts->is_valkey
                        ? version >= RDB_VERSION_VALKEY_MIN && version <= RDB_VERSION_VALKEY_MAX
                        : version >= RDB_VERSION_MIN && version <= RDB_VERSION_MAX;
    facts->version = version;
    return is_known ? RDB_FLAW_NONE : version == 0 ? RDB_FLAW_FOREIGN : RDB_FLAW_VERSION;
}

/* A server that sends its snapshot without a disk ends it with 40 random hexadecimal digits. redis-cli cuts
 * them off a file, but cannot cut its standard output. A whole file never ends so by itself: CODE_END is
 * among its last bytes. */
static bool has_transfer_mark(const struct rdb_source *source)
{
    uint8_t mark[TRANSFER_MARK_SIZE];
    if (source->size <= RDB_MAGIC_SIZE + sizeof(mark) ||
        !source->read(source->context, source->size - sizeof(mark), mark, sizeof(mark)))
        return false;
    for (size_t i = 0; i < sizeof(mark); i++) {
        if ((mark[i] < '0' || mark[i] > '9') && (mark[i] < 'a' || mark[i] > 'f'))
            return false;
    }
    return true;
}

void rdb_file_open(struct rdb_file *file, const struct rdb_file_config *config)
{
    struct base_builder empty = base_builder_empty(config->allocator);
    *file = (struct rdb_file){.config = *config, .name = empty, .string = empty};
    if (has_transfer_mark(&config->source))
        file->config.source.size -= TRANSFER_MARK_SIZE;
    file->input = rdb_window_open(&file->window, &file->config.source, config->allocator,
                                  2 * (size_t)config->value_size_max + CONTAINER_SLACK);
    file->flaw = magic_read(file);
}

void rdb_file_close(struct rdb_file *file)
{
    rdb_window_close(&file->window);
    base_builder_fini(&file->name);
    base_builder_fini(&file->string);
}

/* ---- Entries that are no keys ---- */

/* False: the string is too large to be read. It is skipped, and `memory` is empty. */
static bool string_read_or_skip(struct rdb_input *input, struct base_builder *memory)
{
    uint64_t offset = rdb_window_offset(input);
    (void)rdb_string_read(input, memory);
    if (input->status != RDB_TOO_LARGE)
        return true;
    rdb_window_rewind(input, offset);
    rdb_string_skip(input);
    return false;
}

static void server_version_note(struct rdb_facts *facts, struct base_bytes text)
{
    size_t size = 0;
    for (; size < text.size && size + 1 < sizeof(facts->server_version); size++) {
        if (text.data[size] != '.' && (text.data[size] < '0' || text.data[size] > '9'))
            break;
        facts->server_version[size] = (char)text.data[size];
    }
    facts->server_version[size] = '\0';
}

static void fact_read(struct rdb_file *file)
{
    struct rdb_facts *facts = &file->facts;
    int64_t number = 0;
    (void)string_read_or_skip(&file->input, &file->name);
    if (rdb_input_is_ok(&file->input))
        (void)string_read_or_skip(&file->input, &file->string);
    struct base_bytes name = base_builder_bytes(&file->name);
    struct base_bytes value = base_builder_bytes(&file->string);
    bool is_number = base_number_read(value, &number);
    if (base_bytes_equal(name, base_bytes_text("valkey-ver"))) {
        facts->is_valkey = true;
        server_version_note(facts, value);
    } else if (base_bytes_equal(name, base_bytes_text("redis-ver")) && !facts->is_valkey) {
        server_version_note(facts, value);
    } else if (base_bytes_equal(name, base_bytes_text("ctime")) && is_number) {
        facts->saved_ms = number > 0 && number <= UINT32_MAX ? (uint64_t)number * 1000 : 0;
    } else if (base_bytes_equal(name, base_bytes_text("aof-base"))) {
        facts->is_aof_base = is_number && number != 0;
    }
}

/* The id of a module's type has nine characters of 6 bits each, and 10 bits of version. */
static struct base_bytes module_name_read(struct rdb_file *file)
{
    enum { SIZE = 9 };
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    uint64_t id = rdb_number_read(&file->input);
    uint8_t *name = base_builder_resize(&file->name, SIZE);
    for (unsigned i = 0; i < SIZE; i++)
        name[i] = (uint8_t)letters[id >> (58 - 6 * i) & 0x3f];
    return base_builder_bytes(&file->name);
}

/* Modules may attach data to the key that follows: a count, and for each class 4 bytes and its fields. */
static void key_data_skip(struct rdb_input *input)
{
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--) {
        rdb_bytes_skip(input, sizeof(uint32_t));
        rdb_module_fields_skip(input);
    }
}

/* Sets entry->lack if the caller must hear of it. */
static void code_read(struct rdb_file *file, struct rdb_entry *entry)
{
    struct rdb_input *input = &file->input;
    switch (file->form) {
    case CODE_END:
        file->has_ended = true;
        break;
    case CODE_DATABASE:
        file->next.database = rdb_number_read(input);
        break;
    case CODE_EXPIRY_S:
    case CODE_EXPIRY_MS:
        file->next.expires = true;
        file->next.expiry_ms = file->form == CODE_EXPIRY_S ? 1000 * rdb_signed_read(input, 4)
                                                           : rdb_signed_read(input, RDB_TIME_SIZE);
        break;
    case CODE_FACT:
        fact_read(file);
        break;
    case CODE_FREQUENCY:
        rdb_bytes_skip(input, 1);
        break;
    case CODE_IDLE_TIME:
    case CODE_RAM_IDLE_TIME:
    case CODE_SLOT_NUMBER:
        (void)rdb_number_read(input);
        break;
    case CODE_DATABASE_SIZES:
    case CODE_SLOT_SIZES:
        for (int i = file->form == CODE_SLOT_SIZES ? 3 : 2; i > 0; i--)
            (void)rdb_number_read(input);
        break;
    case CODE_FUNCTIONS:
        entry->lack = RDB_LACK_FUNCTIONS;
        if (string_read_or_skip(input, &file->string))
            entry->string = base_builder_bytes(&file->string);
        break;
    case CODE_MODULE_DATA:
        entry->lack = RDB_LACK_MODULE_DATA;
        entry->name = module_name_read(file);
        rdb_module_fields_skip(input);
        break;
    case CODE_KEY_DATA:
        entry->lack = RDB_LACK_MODULE_DATA;
        if (file->facts.version >= RDB_VERSION_VALKEY_MIN)
            file->flaw = RDB_FLAW_SLOT_IMPORT;
        else
            key_data_skip(input);
        break;
    default:
        file->flaw = RDB_FLAW_UNKNOWN_FORM;
    }
}

/* ---- Keys ---- */

static void string_read(struct rdb_file *file, struct collection *collection,
                        struct rdb_entry *entry)
{
    const struct rdb_file_config *config = &file->config;
    struct rdb_input *input = &file->input;
    uint64_t offset = rdb_window_offset(input);
    entry->string = rdb_string_read(input, &file->string);
    if (rdb_input_require(input, entry->string.size <= config->value_size_max, RDB_TOO_LARGE) ||
        input->status != RDB_TOO_LARGE)
        return;
    rdb_window_rewind(input, offset);
    struct rdb_string_sizes sizes = rdb_string_sizes_read(input);
    if (!rdb_input_require(
            input, sizes.size > config->value_size_max && sizes.size <= config->string_size_max,
            RDB_TOO_LARGE))
        return;
    entry->type = BASE_TYPE_LONG_STRING;
    entry->string = base_bytes_of(NULL, 0);
    rdb_long_string_read(input, sizes, collection, config->spill);
}

/* Reads a value in a form of value.c. If that fails, it passes over the value again, since only a value
 * that can be skipped is whole. */
static enum rdb_lack value_read(struct rdb_file *file, unsigned form, struct collection *collection,
                                struct rdb_entry *entry)
{
    struct rdb_input *input = &file->input;
    uint64_t offset = rdb_window_offset(input);
    if (entry->type == BASE_TYPE_STRING)
        string_read(file, collection, entry);
    else
        rdb_value_read_spilling(input, form, collection, file->config.spill);
    enum rdb_status status = input->status;
    if (status == RDB_OK || file->window.is_overrun)
        return RDB_LACK_NONE;
    rdb_window_rewind(input, offset);
    rdb_value_skip(input, form);
    (void)rdb_input_expect(input, status != RDB_MALFORMED);
    return RDB_LACK_VALUE_SIZE;
}

static void key_read(struct rdb_file *file, struct collection *collection, struct rdb_entry *entry)
{
    struct rdb_input *input = &file->input;
    unsigned form = rdb_form_of(file->form, file->facts.version);
    *entry = file->next;
    file->next.expires = false;
    entry->type = rdb_form_type(form);
    if (entry->type == BASE_TYPE_NONE && form != FORM_MODULE && form != FORM_ARRAY) {
        file->flaw = RDB_FLAW_UNKNOWN_FORM;
        return;
    }
    bool fits =
        string_read_or_skip(input, &file->name) && file->name.size <= file->config.key_size_max;
    entry->name = base_builder_bytes(&file->name);
    if (!rdb_input_is_ok(input))
        return;
    if (form == FORM_MODULE) {
        entry->lack = RDB_LACK_MODULE_VALUE;
        (void)rdb_number_read(input);
        rdb_module_fields_skip(input);
    } else if (form == FORM_ARRAY) {
        entry->lack = RDB_LACK_ARRAY;
        rdb_array_skip(input);
    } else if (!fits || entry->database >= BASE_DATABASES_MAX) {
        entry->lack = fits ? RDB_LACK_DATABASE : RDB_LACK_KEY_SIZE;
        rdb_value_skip(input, form);
    } else {
        entry->lack = value_read(file, form, collection, entry);
    }
}

static bool goes_on(const struct rdb_file *file)
{
    return rdb_input_is_ok(&file->input) && file->flaw == RDB_FLAW_NONE && !file->has_ended;
}

bool rdb_file_next(struct rdb_file *file, struct collection *collection,
                   struct rdb_entry *ret_entry)
{
    while (goes_on(file)) {
        struct rdb_entry entry = {.type = BASE_TYPE_NONE};
        file->entry_offset = rdb_window_offset(&file->input);
        file->form = (uint8_t)rdb_big_endian_read(&file->input, 1);
        if (!rdb_input_is_ok(&file->input))
            break;
        bool is_key = file->form < CODE_KEY_DATA && file->form != CODE_RAM_IDLE_TIME &&
                      file->form != CODE_SLOT_NUMBER;
        if (is_key)
            key_read(file, collection, &entry);
        else
            code_read(file, &entry);
        if ((is_key || entry.lack != RDB_LACK_NONE) && goes_on(file)) {
            *ret_entry = entry;
            return true;
        }
    }
    return false;
}

void rdb_file_refuse(struct rdb_file *file)
{
    (void)rdb_input_expect(&file->input, false);
}

/* ---- The end ---- */

/* Compares the first `size` bytes with the checksum behind them. A file without a checksum passes. */
static bool checksum_holds(struct rdb_file *file, uint64_t size)
{
    file->facts.checksum = rdb_window_checksum(&file->input, size);
    uint64_t stated = rdb_little_endian_read(&file->input, RDB_CHECKSUM_SIZE);
    file->facts.has_checksum = stated != 0;
    return stated == 0 || stated == file->facts.checksum;
}

/* Some providers export into whole pages. Zeros hide no command of an append-only file. */
static enum rdb_flaw rest_judge(struct rdb_input *input, uint64_t size)
{
    while (rdb_window_offset(input) < size) {
        if (rdb_big_endian_read(input, 1) != 0 || !rdb_input_is_ok(input))
            return RDB_FLAW_TRAILING;
    }
    return RDB_FLAW_NONE;
}

static enum rdb_flaw flaw_find(struct rdb_file *file)
{
    struct rdb_input *input = &file->input;
    uint64_t size = file->config.source.size, end = rdb_window_offset(input);
    bool is_overrun = file->window.is_overrun;
    if (file->flaw == RDB_FLAW_FOREIGN || file->flaw == RDB_FLAW_VERSION)
        return file->flaw;
    if (size <= RDB_MAGIC_SIZE + RDB_CHECKSUM_SIZE ||
        (file->has_ended && size - end < RDB_CHECKSUM_SIZE))
        return RDB_FLAW_TRUNCATED;
    bool holds = checksum_holds(file, file->has_ended ? end : size - RDB_CHECKSUM_SIZE);
    if (file->has_ended)
        return holds ? rest_judge(input, size) : RDB_FLAW_CHECKSUM;
    if (is_overrun && !(holds && file->facts.has_checksum)) {
        rdb_window_rewind(input, size - RDB_CHECKSUM_SIZE - 1);
        return rdb_big_endian_read(input, 1) == CODE_END ? RDB_FLAW_OVERRUN : RDB_FLAW_TRUNCATED;
    }
    return !holds                        ? RDB_FLAW_CHECKSUM
           : file->flaw != RDB_FLAW_NONE ? file->flaw
                                         : RDB_FLAW_MALFORMED;
}

enum rdb_flaw rdb_file_judge(struct rdb_file *file)
{
    enum rdb_flaw flaw = flaw_find(file);
    file->flaw = file->window.has_failed ? RDB_FLAW_UNREADABLE : flaw;
    return file->flaw;
}

/* ---- Writing ---- */

void rdb_file_write_start(struct base_builder *out, unsigned version, uint64_t saved_ms)
{
    char seconds[BASE_NUMBER_SIZE_MAX];
    TORC_ASSERT(version >= 10 && version <= 99);
    base_builder_text(out, version >= RDB_VERSION_VALKEY_MIN ? "VALKEY0" : "REDIS00");
    rdb_byte_write(out, '0' + version / 10);
    rdb_byte_write(out, '0' + version % 10);
    rdb_byte_write(out, CODE_FACT);
    rdb_string_write(out, base_bytes_text("ctime"));
    rdb_string_write(
        out, base_bytes_of(seconds, base_number_write((int64_t)(saved_ms / 1000), seconds)));
}

void rdb_file_write_database(struct base_builder *out, uint64_t database)
{
    rdb_byte_write(out, CODE_DATABASE);
    rdb_number_write(out, database);
}

void rdb_file_write_key(struct base_builder *out, unsigned form, struct base_bytes name,
                        uint64_t expiry_ms)
{
    if (expiry_ms != 0) {
        rdb_byte_write(out, CODE_EXPIRY_MS);
        base_put_le64(base_builder_grow(out, RDB_TIME_SIZE), expiry_ms);
    }
    rdb_byte_write(out, (uint8_t)form);
    rdb_string_write(out, name);
}

void rdb_file_write_end(struct base_builder *out, uint64_t checksum)
{
    rdb_byte_write(out, CODE_END);
    checksum = rdb_crc64_extend(checksum, base_builder_bytes(out));
    base_put_le64(base_builder_grow(out, RDB_CHECKSUM_SIZE), checksum);
}
