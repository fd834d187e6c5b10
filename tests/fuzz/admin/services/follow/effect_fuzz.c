/*
 * Any bytes are read as a position, and as a command whose words have blanks between them. An accepted position of
 * the present format must give the same bytes again.
 */
#include "admin/services/follow/effect.h"

#include "admin/services/follow/scope.h"
#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { WORDS_MAX = 64 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    struct admin_follow_position position;
    struct base_bytes words[WORDS_MAX];
    size_t count = 0;
    if (admin_follow_position_read(base_bytes_of(data, size), &position)) {
        admin_follow_position_write(&position, &out);
        TORC_ASSERT(data[0] != out.data[0] ||
                    base_bytes_equal(base_builder_bytes(&out), base_bytes_of(data, size)));
        base_builder_clear(&out);
    }
    for (size_t at = 0, first = 0; at <= size && count < WORDS_MAX; at++) {
        if (at == size || data[at] == ' ') {
            words[count++] = base_bytes_of(data + first, at - first);
            first = at + 1;
        }
    }
    struct admin_error error = {};
    const struct admin_effect effect = admin_effect_of(words, count, &error);
    TORC_ASSERT((error.text[0] != '\0') == (effect.kind == ADMIN_EFFECT_REFUSED));
    static const struct admin_source_layout layout = {.count = 2};
    static const struct admin_exclusions exclusions = {sizeof("ka*"), "ka*"};
    const struct admin_source_command command = {words, count, 0};
    struct admin_suspects suspects = {.size = 0};
    struct base_bytes key;
    (void)admin_scope_judge(&(struct admin_scope){&layout, 0, &exclusions, 0}, &command, &key);
    admin_scope_note_suspects(&command, 0, &suspects);
    if (effect.kind == ADMIN_EFFECT_WRITE) {
        admin_effect_write(words, count, &out);
        TORC_ASSERT(out.size <= effect.size && effect.key_count > 0);
    }
    (void)admin_effect_is_known(words[0]);
    base_builder_fini(&out);
    return 0;
}
