#include "router/command/key/comparison.h"

#include "lib/base/hash.h"
#include "lib/base/hex.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"

enum { DIGEST_SIZE = 16 };

/* ---- Digests ---- */

/* The XXH3-64 of the value, in hexadecimal digits. Clients compute it too. */
static void digest_write(struct base_bytes value, char at[DIGEST_SIZE + 1])
{
    uint8_t hash[DIGEST_SIZE / 2];
    base_put_be64(hash, base_hash(value));
    base_hex_write(hash, sizeof(hash), at);
}

void router_key_reply_digest(const struct router_key_result *result, struct base_builder *out)
{
    char digest[DIGEST_SIZE + 1];
    if (result->result->kind != WIRE_RESULT_BYTES) {
        router_reply_null(out, result->protocol);
        return;
    }
    digest_write(result->result->bytes, digest);
    router_reply_bulk_text(out, digest);
}

/* ---- Planning ---- */

enum router_comparison router_comparison_read(struct base_bytes word)
{
    return base_word_is(word, "IFEQ")    ? ROUTER_IF_EQUAL
           : base_word_is(word, "IFNE")  ? ROUTER_IF_UNEQUAL
           : base_word_is(word, "IFDEQ") ? ROUTER_IF_DIGEST
           : base_word_is(word, "IFDNE") ? ROUTER_IF_OTHER_DIGEST
                                         : ROUTER_NO_COMPARISON;
}

bool router_planning_compare(struct router_planning *planning, enum router_comparison comparison,
                             size_t word)
{
    struct wire_op *op = &planning->plan->op;
    struct base_bytes value = op->value;
    if (comparison != ROUTER_IF_EQUAL) {
        planning->plan->comparison = (uint8_t)comparison;
        planning->plan->compared_word = (uint32_t)word;
        return true;
    }
    op->condition = WIRE_IF_VALUE;
    op->value = planning->args[word];
    if (op->type == WIRE_OP_DELETE)
        return true;
    /* An error could not follow the two values, so their sizes are checked before they are joined. */
    op->a = op->value.size;
    op->value.size += value.size;
    if (!router_planning_fits(planning))
        return false;
    TORC_ASSERT(planning->error->size == 0);
    base_builder_append(planning->error, planning->args[word]);
    base_builder_append(planning->error, value);
    op->value = base_builder_bytes(planning->error);
    return true;
}

static void reply_delex(const struct router_key_result *result, struct base_builder *out)
{
    if (result->result->kind == WIRE_RESULT_ERROR)
        router_reply_error(out, "ERR Key should be of string type if conditions are specified");
    else
        router_key_reply_integer(result, out);
}

bool router_plan_delex(struct router_planning *planning)
{
    router_planning_simple(planning, WIRE_OP_DELETE, reply_delex);
    if (planning->arg_count == 2)
        return true;
    if (planning->arg_count != 4)
        return router_planning_fail_arity(planning);
    enum router_comparison comparison = router_comparison_read(planning->args[2]);
    return router_planning_compare(
        planning, comparison != ROUTER_NO_COMPARISON ? comparison : ROUTER_IF_UNKNOWN, 3);
}

/* ---- Comparing ---- */

/* Returns the error of a comparison with a string that exists, or NULL. */
static const char *error_of(enum router_comparison comparison, struct base_bytes word)
{
    if (comparison == ROUTER_IF_UNKNOWN)
        return "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE";
    if (comparison != ROUTER_IF_UNEQUAL && word.size != DIGEST_SIZE)
        return "ERR must be exactly 16 hexadecimal characters";
    return NULL;
}

static bool holds(enum router_comparison comparison, struct base_bytes word,
                  const struct wire_result *found)
{
    char digest[DIGEST_SIZE + 1];
    if (found->kind != WIRE_RESULT_BYTES)
        return found->kind == WIRE_RESULT_NIL &&
               (comparison == ROUTER_IF_UNEQUAL || comparison == ROUTER_IF_OTHER_DIGEST);
    if (comparison == ROUTER_IF_UNEQUAL)
        return !base_bytes_equal(found->bytes, word);
    digest_write(found->bytes, digest);
    return base_word_is(word, digest) == (comparison == ROUTER_IF_DIGEST);
}

bool router_comparison_holds(const struct router_plan *plan, const struct base_bytes *args,
                             const struct router_key_result *found, struct base_builder *out)
{
    static const struct wire_result declined = {.kind = WIRE_RESULT_NIL};
    enum router_comparison comparison = (enum router_comparison)plan->comparison;
    struct base_bytes word = args[plan->compared_word];
    struct router_key_result replied = *found;
    TORC_ASSERT(comparison > ROUTER_IF_EQUAL);
    bool is_string = found->result->kind == WIRE_RESULT_BYTES;
    const char *error = is_string ? error_of(comparison, word) : NULL;
    if (error != NULL) {
        router_reply_error(out, error);
        return false;
    }
    if (holds(comparison, word, found->result))
        return true;
    if (is_string && (plan->op.flags & WIRE_OP_RETURN_OLD) == 0)
        replied.result = &declined;
    router_key_reply_write(plan->reply, &replied, out);
    return false;
}
