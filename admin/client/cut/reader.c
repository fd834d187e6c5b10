#include "admin/client/cut/reader.h"

#include "lib/base/assert.h"
#include "shard/node/backup/steps.h"

enum {
    KEYS_MAX = 16384,
    KEYS_SIZE = NODE_GET_KEYS_SIZE_MAX / 2, /* One more key of any size still fits. */
    RESEND_US = 500000,
    RESEND_US_MAX = 2000000,
    UNCONNECTED_US = 50000,
    ROW_SIZE_MAX = 256 << 20, /* Far more than the largest row, which is a prepared transaction. */
};

void cut_reader_init(struct cut_reader *reader, struct cut_client *client,
                     struct admin_error *failure)
{
    *reader = (struct cut_reader){.client = client,
                                  .next = client->readers,
                                  .failure = failure,
                                  .arguments = base_builder_empty(client->allocator),
                                  .answer = base_builder_empty(client->allocator),
                                  .window = KEYS_MAX};
    client->readers = reader;
}

void cut_reader_fini(struct cut_reader *reader)
{
    struct cut_reader **link = &reader->client->readers;
    while (*link != reader)
        link = &(*link)->next;
    *link = reader->next;
    base_builder_fini(&reader->arguments);
    base_builder_fini(&reader->answer);
}

static enum admin_step rest(struct cut_reader *reader)
{
    reader->state = CUT_READER_IDLE;
    reader->arguments.size = reader->at = reader->key_count = 0;
    return ADMIN_DONE;
}

void cut_reader_turn_to(struct cut_reader *reader, uint64_t cut, uint32_t node)
{
    reader->cut = cut;
    reader->node = node;
    (void)rest(reader);
}

enum admin_step cut_reader_reject(struct cut_reader *reader)
{
    return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(reader->failure), CUT_ANSWER_UNREADABLE,
                            reader->node);
}

/* ---- Asking ---- */

/* If `answer` is not empty, it is the beginning of a large row, and the question is for the next piece. */
static void ask(struct cut_reader *reader, Torc__Wire__Backup__Step step)
{
    reader->state = CUT_READER_ASKS;
    reader->step = step;
    reader->id = ++reader->client->question;
    reader->send_at_us = 0;
    reader->resend_us = RESEND_US;
}

void cut_reader_ask_summary(struct cut_reader *reader, struct base_bytes known)
{
    TORC_ASSERT(reader->arguments.size == 0);
    base_builder_append(&reader->arguments, known);
    reader->answer.size = 0;
    ask(reader, TORC__WIRE__BACKUP__STEP__SUMMARY);
}

void cut_reader_ask_range(struct cut_reader *reader, struct base_bytes first, struct base_bytes end)
{
    TORC_ASSERT(reader->arguments.size == 0);
    base_builder_append(&reader->arguments, first);
    base_builder_append(&reader->arguments, end);
    reader->at = first.size;
    reader->answer.size = 0;
    ask(reader, TORC__WIRE__BACKUP__STEP__READ);
}

uint8_t *cut_reader_add_key(struct cut_reader *reader, size_t size)
{
    TORC_ASSERT(reader->state == CUT_READER_IDLE);
    uint8_t *at = base_builder_grow(&reader->arguments, STORE_ROW_HEAD_SIZE + size);
    base_put_le32(at, (uint32_t)size);
    base_put_le32(at + 4, 0);
    reader->key_count++;
    return at + STORE_ROW_HEAD_SIZE;
}

bool cut_reader_is_full(const struct cut_reader *reader)
{
    return reader->key_count >= KEYS_MAX || reader->arguments.size >= KEYS_SIZE;
}

static void keys_ask(struct cut_reader *reader)
{
    reader->asked_count = reader->key_count < reader->window ? reader->key_count : reader->window;
    reader->asked_size = 0;
    for (uint32_t i = 0; i < reader->asked_count; i++)
        reader->asked_size += STORE_ROW_HEAD_SIZE + base_get_le32(reader->arguments.data +
                                                                  reader->at + reader->asked_size);
    reader->answer.size = 0;
    ask(reader, TORC__WIRE__BACKUP__STEP__GET);
}

/* Without them, such a node converts the rows of a READ for an older tool. */
static void signs_for_previous_release(Torc__Wire__Backup *step)
{
    static uint8_t knows_pending = 1;
    step->takes_pieces = true;
    step->arguments = (ProtobufCBinaryData){sizeof(knows_pending), &knows_pending};
}

static bool question_send(const struct cut_reader *reader)
{
    Torc__Wire__Backup step = TORC__WIRE__BACKUP__INIT;
    uint8_t *arguments = reader->arguments.data;
    step.id = reader->id;
    step.cut = reader->cut;
    step.step = reader->step;
    step.takes_long_strings = true;
    step.row_offset = reader->answer.size;
    if (step.step == TORC__WIRE__BACKUP__STEP__READ) {
        signs_for_previous_release(&step);
        step.first = (ProtobufCBinaryData){reader->at, arguments};
        step.end =
            (ProtobufCBinaryData){reader->arguments.size - reader->at, arguments + reader->at};
    } else if (step.step == TORC__WIRE__BACKUP__STEP__GET) {
        step.arguments = (ProtobufCBinaryData){reader->asked_size, arguments + reader->at};
    } else {
        step.arguments = (ProtobufCBinaryData){reader->arguments.size, arguments};
    }
    return cut_send(reader->client, reader->node, ADMIN_BARE(WIRE_TYPE_BACKUP, step));
}

static enum admin_step answer_await(struct cut_reader *reader)
{
    struct cut_client *client = reader->client;
    if (reader->send_at_us == 0) /* The question may have waited for a slow archive. */
        reader->heard_us = client->now_us;
    if (client->now_us - reader->heard_us >= reader->patience_us)
        return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(reader->failure), CUT_NODE_DOWN,
                                reader->node);
    if (client->now_us >= reader->send_at_us) {
        bool is_sent = question_send(reader);
        reader->send_at_us = client->now_us + (is_sent ? reader->resend_us : UNCONNECTED_US);
        if (is_sent)
            reader->resend_us = base_earlier(2 * reader->resend_us, RESEND_US_MAX);
    }
    cut_wake_at(client, base_earlier(reader->send_at_us, reader->heard_us + reader->patience_us));
    return ADMIN_WAITS;
}

/* ---- Answers ---- */

/* False: the payload is no answer to the question. */
static bool answer_take(struct cut_reader *reader, struct base_bytes payload)
{
    bool gets = reader->step == TORC__WIRE__BACKUP__STEP__GET, was_cut = reader->answer.size > 0;
    uint64_t count = 0;
    if (gets) {
        if (payload.size < NODE_GET_HEAD_SIZE)
            return false;
        count = (uint64_t)base_get_le32(payload.data) + was_cut;
        payload =
            base_bytes_of(payload.data + NODE_GET_HEAD_SIZE, payload.size - NODE_GET_HEAD_SIZE);
    }
    base_builder_append(&reader->answer, payload);
    struct base_bytes key, value, rows = reader->rows = base_builder_bytes(&reader->answer);
    if (reader->step != TORC__WIRE__BACKUP__STEP__SUMMARY && rows.size > 0 &&
        !store_rows_next(&rows, &key, &value)) {
        ask(reader, reader->step);
        return payload.size > 0 && rows.size < ROW_SIZE_MAX;
    }
    reader->state = CUT_READER_HAS_ANSWER;
    if (!gets)
        return true;
    if (count == 0 || count > reader->asked_count)
        return false;
    reader->answered_count = (uint32_t)count;
    if (count < reader->asked_count || count == reader->window)
        reader->window = 2 * count < KEYS_MAX ? 2 * (uint32_t)count : KEYS_MAX;
    return true;
}

bool cut_readers_receive(struct cut_client *client, const struct wire_envelope *envelope,
                         const void *body)
{
    const Torc__Wire__Result *result = body;
    if (envelope->type != WIRE_TYPE_BACKUP_REPLY || result->id < CUT_FIRST_QUESTION)
        return false;
    struct cut_reader *reader = client->readers;
    while (reader != NULL && (reader->state != CUT_READER_ASKS || reader->id != result->id))
        reader = reader->next;
    if (reader == NULL)
        return true;
    reader->heard_us = client->now_us;
    if (result->status == TORC_OK && !answer_take(reader, envelope->payload))
        (void)cut_reader_reject(reader);
    else if (result->status != TORC_OK && result->status != TORC_BUSY)
        ADMIN_TROUBLE_INTO(admin_if_first(reader->failure), CUT_NODE_REFUSES, reader->node,
                           WIRE_CAUSE(WIRE_REASON_GET(result, text)));
    return true;
}

/* Gives out the next key of a GET, with the first row of the answer if that is its row. */
static void key_next(struct cut_reader *reader, struct base_bytes *ret_key,
                     struct base_bytes *ret_value)
{
    const uint8_t *at = reader->arguments.data + reader->at;
    struct base_bytes rows = reader->rows, key;
    *ret_key = base_bytes_of(at + STORE_ROW_HEAD_SIZE, base_get_le32(at));
    reader->at += STORE_ROW_HEAD_SIZE + ret_key->size;
    reader->key_count--;
    reader->answered_count--;
    if (store_rows_next(&rows, &key, ret_value) && base_bytes_equal(key, *ret_key))
        reader->rows = rows;
    else
        *ret_value = base_bytes_of(NULL, 0);
}

enum admin_step cut_reader_next(struct cut_reader *reader, struct base_bytes *ret_key,
                                struct base_bytes *ret_value)
{
    if (reader->failure->text[0] != '\0')
        return ADMIN_FAILED;
    if (reader->state == CUT_READER_HAS_ANSWER) {
        if (reader->step == TORC__WIRE__BACKUP__STEP__SUMMARY) {
            *ret_key = base_bytes_of(NULL, 0);
            *ret_value = reader->rows;
            (void)rest(reader);
            return ADMIN_GOES_ON;
        }
        if (reader->step == TORC__WIRE__BACKUP__STEP__GET && reader->answered_count > 0) {
            key_next(reader, ret_key, ret_value);
            return ADMIN_GOES_ON;
        }
        if (reader->step == TORC__WIRE__BACKUP__STEP__READ &&
            store_rows_next(&reader->rows, ret_key, ret_value))
            return ADMIN_GOES_ON;
        if (reader->rows.size > 0)
            return cut_reader_reject(reader);
    }
    if (reader->state != CUT_READER_ASKS && reader->key_count == 0)
        return rest(reader);
    if (reader->state != CUT_READER_ASKS)
        keys_ask(reader);
    return answer_await(reader);
}
