#include "admin/data/source/psync.h"

#include <inttypes.h>

#include "admin/cli/text.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"
#include "router/rdb/file.h"

enum {
    MARK_SIZE = 40,
    LINE_SIZE_MAX = 4096,
    /* A server that prepares a snapshot sends a newline each second, but not while it forks. This is Redis's own
     * default of repl-timeout. */
    TRANSFER_SILENCE_MS = 60000,
    RDB_CODE_FACT = 250,
};

static enum torc_status malformed(struct admin_source_link *link, struct base_bytes line)
{
    return ADMIN_FAIL_AS(TORC_MALFORMED, admin_source_link_failure(link),
                         "does not follow Redis's replication protocol: it has sent '%s'",
                         admin_source_show(line).text);
}

/* Reads the next line that is not empty. It is valid until the link's next call. */
static enum torc_status line_read(struct admin_source_link *link, struct base_bytes *ret_line)
{
    for (;;) {
        struct base_bytes input = admin_source_link_input(link), rest = input;
        struct base_bytes line = base_slice_split(&rest, '\n');
        if (line.size > LINE_SIZE_MAX)
            return malformed(link, line);
        if (line.size == input.size) {
            enum torc_status status = admin_source_link_fill(link, TRANSFER_SILENCE_MS);
            if (status != TORC_OK)
                return status;
            continue;
        }
        admin_source_link_consume(link, line.size + 1);
        if (line.size > 0 && line.data[line.size - 1] == '\r')
            line.size--;
        if (line.size > 0) {
            *ret_line = line;
            return TORC_OK;
        }
    }
}

/* Tells a server that is not ready from one that takes no replicas at all. */
static enum torc_status refused(struct admin_source_link *link, enum torc_status status,
                                const char *command, struct base_bytes text)
{
    static const char *const passing[] = {"LOADING", "NOMASTERLINK", "MASTERDOWN", "BUSY",
                                          "TRYAGAIN"};
    if (status != TORC_CONDITION && status != TORC_UNSUPPORTED)
        return status;
    if (admin_source_error_of(text) == ADMIN_SOURCE_FAILING_OVER)
        return ADMIN_FAIL_AS(TORC_BUSY, admin_source_link_failure(link),
                             "is failing over, and its writers wait. If no replica takes "
                             "over, send it FAILOVER ABORT");
    for (size_t i = 0; i < sizeof(passing) / sizeof(passing[0]); i++) {
        struct base_bytes rest = text;
        if (base_slice_skip(&rest, passing[i]) ||
            admin_source_error_of(text) == ADMIN_SOURCE_SAVE_FAILED)
            return TORC_BUSY;
    }
    return ADMIN_FAIL_AS(TORC_UNSUPPORTED, admin_source_link_failure(link),
                         "takes no replicas: it answers %s with '%s'. A rename-command or "
                         "a hosted service forbids that, and --scan does without",
                         command, admin_source_show(text).text);
}

static enum torc_status capabilities_send(struct admin_source_link *link)
{
    struct admin_source_reply reply = {.type = ADMIN_SOURCE_NULL};
    enum torc_status status = admin_source_ask(link, &reply, "REPLCONF capa eof capa psync2");
    return refused(link, status, "REPLCONF", reply.text);
}

/* Older servers do not know the option, and work without it. */
static enum torc_status option_send(struct admin_source_link *link, const char *option)
{
    struct admin_source_reply reply;
    enum torc_status status = admin_source_ask(link, &reply, "REPLCONF %s", option);
    return status == TORC_CONDITION ? TORC_OK : status;
}

static enum torc_status answer_read(struct admin_source_link *link,
                                    const struct admin_source_position *from,
                                    struct admin_source_answer *answer)
{
    struct base_bytes line = {NULL, 0};
    int64_t offset = 0;
    enum torc_status status = line_read(link, &line);
    if (status != TORC_OK)
        return status;
    struct base_bytes rest = line;
    if (base_slice_skip(&rest, "-"))
        return refused(link, admin_source_link_refusal(link, "psync", rest), "PSYNC", rest);
    struct base_bytes word = base_slice_split(&rest, ' ');
    if (from != NULL && base_slice_is(word, "+CONTINUE")) {
        *answer = (struct admin_source_answer){.position = *from};
        if (rest.size == 0 || admin_source_id_read(rest, answer->position.id))
            return TORC_OK;
    } else if (base_slice_is(word, "+FULLRESYNC") &&
               admin_source_id_read(base_slice_split(&rest, ' '), answer->position.id) &&
               base_number_read(rest, &offset) && offset >= 0) {
        answer->has_snapshot = true;
        answer->position.offset = (uint64_t)offset;
        return TORC_OK;
    }
    return malformed(link, line);
}

enum torc_status admin_source_psync(struct admin_source_link *link,
                                    const struct admin_source_request *request,
                                    struct admin_source_answer *ret_answer)
{
    const struct admin_source_position *from = request->from;
    struct admin_text wanted = {"-1"};
    bool is_valkey = admin_source_info_text(request->info, "valkey_version").size > 0;
    enum torc_status status = capabilities_send(link);
    /* For a replica of an unknown version, Valkey writes an old format that lacks the expiries of fields. */
    if (status == TORC_OK && is_valkey)
        status = option_send(link, "version 9.0.0");
    if (status == TORC_OK && request->wants_no_stream)
        status = option_send(link, "rdb-only 1");
    if (status != TORC_OK)
        return status;
    if (from != NULL)
        wanted = admin_text("%" PRIu64, from->offset + 1);
    const struct base_bytes words[] = {base_bytes_text("PSYNC"),
                                       base_bytes_text(from != NULL ? from->id : "?"),
                                       base_bytes_text(wanted.text)};
    admin_source_send(link, words, 3);
    /* A new replica counts as having acknowledged offset 0, which is all of a stream that is still empty. */
    status = admin_source_info_number(request->info, "master_repl_offset", UINT64_MAX) == 0
                 ? admin_source_psync_ack(link, 0)
                 : admin_source_link_flush(link);
    return status == TORC_OK ? answer_read(link, from, ret_answer) : status;
}

uint64_t admin_source_major_version(struct base_bytes info)
{
    struct base_bytes version = admin_source_info_text(info, "redis_version");
    uint64_t major;
    return base_number_read_unsigned(base_slice_split(&version, '.'), &major) ? major : 0;
}

/* From Redis 7.0 on, an offset that is no number fails behind the check of the user's rights. An older server
 * would start a snapshot, so it gets a PSYNC without arguments, which shows only that the command exists. */
enum torc_status admin_source_psync_probe(struct admin_source_link *link, struct base_bytes info)
{
    struct admin_source_reply reply = {.type = ADMIN_SOURCE_NULL};
    const char *command = admin_source_major_version(info) >= 7 ? "PSYNC ? probe" : "PSYNC";
    enum torc_status status = capabilities_send(link);
    if (status != TORC_OK)
        return status;
    status = admin_source_ask(link, &reply, "%s", command);
    if (status == TORC_CONDITION && admin_source_error_of(reply.text) == ADMIN_SOURCE_BAD_ARGUMENTS)
        return TORC_OK;
    return status == TORC_OK ? malformed(link, reply.text)
                             : refused(link, status, "PSYNC", reply.text);
}

enum torc_status admin_source_psync_ack(struct admin_source_link *link, uint64_t offset)
{
    /* An empty stream has no byte to leave out. No command is as short as one byte, so 1 claims none. */
    struct admin_text number = admin_text("%" PRIu64, offset == 0 ? 1 : offset - 1);
    const struct base_bytes words[] = {base_bytes_text("REPLCONF"), base_bytes_text("ACK"),
                                       base_bytes_text(number.text)};
    admin_source_send(link, words, 3);
    return admin_source_link_flush(link);
}

/* ---- The snapshot ---- */

/* A file from the server's disk comes behind "$SIZE". One that the server writes straight to the socket comes
 * behind "$EOF:MARK", and ends with the same mark. */
struct transfer {
    uint64_t size, left; /* The size is 0 if there is a mark. */
    uint8_t mark[MARK_SIZE];
    bool has_ended;
};

/* Returns the bytes of the input that belong to the file. */
static struct base_bytes piece_find(struct transfer *transfer, struct base_bytes input)
{
    if (transfer->size > 0) {
        size_t size = input.size < transfer->left ? input.size : (size_t)transfer->left;
        transfer->left -= size;
        transfer->has_ended = transfer->left == 0;
        return base_bytes_of(input.data, size);
    }
    const uint8_t *mark = memmem(input.data, input.size, transfer->mark, MARK_SIZE);
    transfer->has_ended = mark != NULL;
    if (mark != NULL)
        return base_bytes_of(input.data, (size_t)(mark - input.data));
    /* The last bytes may be the beginning of the mark. */
    return base_bytes_of(input.data, input.size < MARK_SIZE ? 0 : input.size - (MARK_SIZE - 1));
}

enum torc_status admin_source_psync_snapshot(struct admin_source_link *link,
                                             admin_source_taker take, void *context)
{
    struct transfer transfer = {.size = 0};
    struct base_bytes line = {NULL, 0};
    enum torc_status status = line_read(link, &line);
    if (status != TORC_OK)
        return status;
    struct base_bytes rest = line;
    if (base_slice_skip(&rest, "-"))
        return admin_source_link_refusal(link, "psync", rest);
    if (!base_slice_skip(&rest, "$"))
        return malformed(link, line);
    bool has_mark = base_slice_skip(&rest, "EOF:");
    if (has_mark ? rest.size != MARK_SIZE
                 : !base_number_read_unsigned(rest, &transfer.size) || transfer.size == 0)
        return malformed(link, line);
    if (has_mark)
        memcpy(transfer.mark, rest.data, MARK_SIZE);
    transfer.left = transfer.size;
    while (status == TORC_OK) {
        struct base_bytes piece = piece_find(&transfer, admin_source_link_input(link));
        if (piece.size > 0 && !take(context, piece, transfer.size))
            return TORC_FULL;
        admin_source_link_consume(link,
                                  piece.size + (transfer.has_ended && has_mark ? MARK_SIZE : 0));
        if (transfer.has_ended)
            break;
        status = admin_source_link_fill(link, TRANSFER_SILENCE_MS);
    }
    return status;
}

uint64_t admin_source_psync_database(struct base_bytes start)
{
    struct rdb_input input = {.rest = start, .room = start.size};
    struct base_builder name = base_builder_empty(base_allocator_system()), value = name;
    uint64_t database = 0;
    rdb_bytes_skip(&input, RDB_MAGIC_SIZE);
    while (rdb_big_endian_read(&input, 1) == RDB_CODE_FACT) {
        bool is_wanted = base_slice_is(rdb_string_read(&input, &name), "repl-stream-db");
        struct base_bytes text = rdb_string_read(&input, &value);
        if (is_wanted && base_number_read_unsigned(text, &database))
            break;
    }
    base_builder_fini(&name);
    base_builder_fini(&value);
    return database;
}
