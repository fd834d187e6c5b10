#include "router/acl/file.h"

void acl_file_clear(const struct base_allocator *allocator, struct acl_file *file)
{
    acl_list_clear(allocator, &file->names);
    acl_list_clear(allocator, &file->texts);
}

/* Appends the stored text to `out`, or why the rules are wrong. */
static bool rules_read(struct base_bytes rest, struct base_builder *out)
{
    struct base_bytes *rules = NULL;
    size_t count = 0, capacity = 0;
    for (struct base_bytes word; count <= ACL_RULES_MAX && acl_word_next(&rest, &word);) {
        rules = base_array_reserve(out->allocator, rules, &capacity, count + 1, sizeof(*rules));
        rules[count++] = word;
    }
    bool fits = acl_rules_apply(
        &(struct acl_change){.rules = rules, .rule_count = count, .origin = ACL_FILED}, out);
    base_array_free(out->allocator, rules, &capacity, sizeof(*rules));
    return fits;
}

/* False: `out` says what is wrong. */
static bool line_read(struct base_bytes line, struct acl_file *file, struct base_builder *out)
{
    struct base_bytes first, name;
    if (!acl_word_next(&line, &first) || first.data[0] == '#')
        return true;
    const char *flaw = !acl_word_is(first, "user") || !acl_word_next(&line, &name)
                           ? "A line has the word 'user', a name, and rules"
                           : acl_name_flaw(name);
    if (flaw == NULL && acl_list_find(&file->names, name) < file->names.count)
        flaw = "An earlier line has the same user";
    if (flaw == NULL && file->names.count == ACL_FILE_USERS_MAX)
        flaw = "A cluster has at most 1024 users";
    if (flaw != NULL)
        base_builder_text(out, flaw);
    if (flaw != NULL || !rules_read(line, out))
        return false;
    acl_list_add(out->allocator, &file->names, (struct acl_item){.word = name});
    acl_list_add(out->allocator, &file->texts, (struct acl_item){.word = base_builder_bytes(out)});
    return true;
}

bool acl_file_read(struct base_bytes text, struct acl_file *ret_file, struct base_builder *error)
{
    struct base_builder out = base_builder_empty(error->allocator);
    bool fits = true;
    *ret_file = (struct acl_file){.names.count = 0};
    for (size_t number = 1; fits && text.size > 0; number++) {
        const uint8_t *end = memchr(text.data, '\n', text.size);
        size_t size = end != NULL ? (size_t)(end - text.data) + 1 : text.size;
        out.size = 0;
        fits = line_read(base_bytes_of(text.data, size), ret_file, &out);
        text = acl_word_from(text, size);
        if (!fits) {
            base_builder_format(error, "line %zu: ", number);
            base_builder_append(error, base_builder_bytes(&out));
        }
    }
    base_builder_fini(&out);
    return fits;
}
