/*
 * Reads any bytes as a stored text, as an ACL file, and as rules with a comma between them. A text that rules
 * make must read back as the same text, and must not depend on whether the rules come together or one by one.
 */
#include "router/acl/file.h"
#include "lib/base/assert.h"
#include "tests/lib/counting.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { RULES_MAX = 64 };

/* Replaces the text, unless a rule is wrong. */
static bool apply(struct base_builder *text, const struct base_bytes *rules, size_t count)
{
    struct base_builder next = base_builder_empty(text->allocator);
    const struct acl_change change = {
        .text = base_builder_bytes(text), .rules = rules, .rule_count = count};
    bool fits = acl_rules_apply(&change, &next);
    if (fits) {
        text->size = 0;
        base_builder_append(text, base_builder_bytes(&next));
    }
    base_builder_fini(&next);
    return fits;
}

static void assert_stable(struct base_builder *text)
{
    struct acl_user *user =
        acl_user_new(text->allocator, base_bytes_text("u"), base_builder_bytes(text));
    bool fits = apply(text, NULL, 0);
    TORC_ASSERT(fits && !user->is_unreadable);
    TORC_ASSERT(base_bytes_equal(base_builder_bytes(text), base_builder_bytes(&user->text)));
    acl_user_release(user);
}

static void assert_same_commands(const struct base_builder *a, const struct base_builder *b)
{
    struct acl_user *one = acl_user_new(a->allocator, base_bytes_text("a"), base_builder_bytes(a));
    struct acl_user *two = acl_user_new(b->allocator, base_bytes_text("b"), base_builder_bytes(b));
    TORC_ASSERT(one->selector_count == two->selector_count);
    for (size_t i = 0; i < one->selector_count; i++)
        TORC_ASSERT(memcmp(one->selectors[i].allowed, two->selectors[i].allowed,
                           sizeof(one->selectors[i].allowed)) == 0);
    acl_user_release(one);
    acl_user_release(two);
}

static void as_rules(const struct base_allocator *allocator, struct base_bytes input)
{
    struct base_builder together = base_builder_empty(allocator), singly = together;
    struct base_bytes rules[RULES_MAX];
    size_t count = 0;
    /* Only the rules that are right by themselves count, or few inputs would get far. */
    while (input.size > 0 && count < RULES_MAX) {
        const uint8_t *comma = memchr(input.data, ',', input.size);
        size_t size = comma != NULL ? (size_t)(comma - input.data) : input.size;
        rules[count] = base_bytes_of(input.data, size);
        count += apply(&singly, &rules[count], 1);
        input = acl_word_from(input, size + (comma != NULL));
    }
    if (count > 0 && apply(&together, rules, count)) {
        assert_stable(&together);
        assert_same_commands(&together, &singly);
    }
    base_builder_fini(&together);
    base_builder_fini(&singly);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct counting counting;
    const struct base_bytes input = base_bytes_of(data, size);
    struct base_builder text = base_builder_empty(counting_init(&counting));
    struct acl_file file;
    as_rules(text.allocator, input);
    (void)acl_file_read(input, &file, &text);
    acl_file_clear(text.allocator, &file);
    text.size = 0;
    base_builder_append(&text, input);
    if (apply(&text, NULL, 0))
        assert_stable(&text);
    base_builder_fini(&text);
    counting_fini(&counting);
    return 0;
}
