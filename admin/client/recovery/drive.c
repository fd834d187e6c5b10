#include "admin/client/recovery/drive.h"

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/messages.h"
#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/entropy.h"
#include "lib/wire/body.h"

enum { ASK_MS = 1000, TICK_MS = 10, REMINDER_MS = 5000 };

/* A question, and later its answer. Both are copies, since threads ask many nodes at once. */
struct admin_recover_letter {
    uint32_t node;
    enum wire_type type;
    ProtobufCMessage *body;
    bool is_answered;
    struct wire_envelope answer; /* It points into `bytes`. */
    struct base_builder bytes;
};

static void post(void *context, uint32_t node, enum wire_type type, const ProtobufCMessage *body)
{
    struct admin_recover_driver *driver = context;
    const struct base_allocator *allocator = base_allocator_system();
    driver->letters = base_array_reserve(allocator, driver->letters, &driver->letter_capacity,
                                         driver->letter_count + 1, sizeof(*driver->letters));
    struct admin_recover_letter *letter = &driver->letters[driver->letter_count++];
    *letter = (struct admin_recover_letter){
        .node = node, .type = type, .bytes = base_builder_empty(allocator)};
    size_t size = protobuf_c_message_get_packed_size(body);
    uint8_t *packed = base_builder_resize(&letter->bytes, size + 1); /* Never NULL. */
    protobuf_c_message_pack(body, packed);
    letter->body = protobuf_c_message_unpack(body->descriptor, NULL, size, packed);
    TORC_ASSERT(letter->body != NULL);
}

static void deliver(struct admin_caller *caller, size_t index, void *context)
{
    const struct admin_recover_driver *driver = context;
    struct admin_recover_letter *letter = &driver->letters[index];
    const struct cluster_map_node *node = cluster_map_find_node(driver->map, letter->node);
    if (node == NULL)
        return;
    const struct admin_question question = {
        .address = node->address,
        .node = letter->type == WIRE_TYPE_MAP_REQUEST ? 0 : node->id,
        .type = letter->type,
        .body = letter->body,
        .timeout_ms = ASK_MS};
    struct wire_envelope *answer = &letter->answer;
    letter->is_answered = admin_caller_ask(caller, &question, answer) == TORC_OK;
    if (!letter->is_answered)
        return;
    base_builder_resize(&letter->bytes, 0);
    base_builder_append(&letter->bytes, answer->body);
    base_builder_append(&letter->bytes, answer->payload);
    answer->body.data = letter->bytes.data;
    answer->payload.data = letter->bytes.data + answer->body.size;
}

static void exchange(struct admin_recover_driver *driver)
{
    admin_ask_each(&driver->map->cluster, driver->letter_count, deliver, driver);
    for (size_t i = 0; i < driver->letter_count; i++) {
        struct admin_recover_letter *letter = &driver->letters[i];
        const struct wire_envelope *answer = &letter->answer;
        ProtobufCMessage *body =
            letter->is_answered
                ? protobuf_c_message_unpack(wire_body_descriptor(answer->type), NULL,
                                            answer->body.size, answer->body.data)
                : NULL;
        if (body != NULL) {
            admin_recover_run_receive(driver->run, answer, body);
            protobuf_c_message_free_unpacked(body, NULL);
        }
        protobuf_c_message_free_unpacked(letter->body, NULL);
        base_builder_fini(&letter->bytes);
    }
    driver->letter_count = 0;
}

void admin_recover_driver_init(struct admin_recover_driver *driver, const struct cluster_map *map,
                               const struct admin_recover_wish *wish)
{
    struct admin_recover_config config = {.allocator = base_allocator_system(),
                                          .map = map,
                                          .wish = *wish,
                                          .send = post,
                                          .context = driver};
    base_entropy_fill(&config.id, sizeof(config.id));
    config.id |= 1;
    *driver = (struct admin_recover_driver){.map = map, .run = admin_recover_run_new(&config)};
}

void admin_recover_driver_fini(struct admin_recover_driver *driver)
{
    admin_recover_run_free(driver->run);
    base_array_free(base_allocator_system(), driver->letters, &driver->letter_capacity,
                    sizeof(*driver->letters));
    *driver = (struct admin_recover_driver){0};
}

/* The numbers are those of the manual. Steps without a title belong to the one before. */
static const char *const titles[ADMIN_RECOVER_FAILED + 1] = {
    [ADMIN_RECOVER_FENCE] = "step 1 of 6: the survivors shut the lost nodes out",
    [ADMIN_RECOVER_CHOOSE] = "step 2 of 6: shards without a majority continue from one replica",
    [ADMIN_RECOVER_MEMBERS] = "step 3 of 6: the cluster map takes the new members",
    [ADMIN_RECOVER_DRAIN] = "step 4 of 6: open transactions end",
    [ADMIN_RECOVER_SETTLE] = "step 5 of 6: each vnode gets one owner",
    [ADMIN_RECOVER_OPEN] = "step 6 of 6: the cluster opens",
};

bool admin_recover_drive(struct admin_recover_driver *driver, uint64_t patience_ms, FILE *out)
{
    enum admin_recover_step shown = ADMIN_RECOVER_LOOK;
    uint64_t began_ms = admin_now_ms(), reminded_ms = began_ms;
    for (;;) {
        uint64_t now_ms = admin_now_ms();
        admin_recover_run_tick(driver->run, now_ms, admin_unix_ms());
        enum admin_recover_step step = admin_recover_run_step(driver->run);
        if (step == ADMIN_RECOVER_PLANNED || step >= ADMIN_RECOVER_DONE)
            return true;
        if (step != shown) {
            shown = step;
            began_ms = reminded_ms = now_ms;
            if (titles[step] != NULL)
                fprintf(out, "%s\n", titles[step]);
        }
        bool is_overdue = now_ms - began_ms >= patience_ms;
        if (!is_overdue && step != ADMIN_RECOVER_LOOK && now_ms - reminded_ms >= REMINDER_MS) {
            reminded_ms = now_ms;
            fprintf(out, "  waiting: %s\n", admin_recover_run_text(driver->run));
        }
        if (driver->letter_count > 0)
            exchange(driver);
        else
            admin_wait_delay(TICK_MS);
        /* Only after the exchange: its answers may have completed the step. */
        if (is_overdue && admin_recover_run_text(driver->run)[0] != '\0')
            return false;
    }
}
