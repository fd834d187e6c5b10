#include "tests/sim/failures.h"

#include <ctype.h>
#include <string.h>

enum { FAILURES_LINE_SIZE = 4096 };

enum sim_failure_class sim_failure_class_of(const char *text)
{
    char word[FAILURES_TEXT_SIZE];
    snprintf(word, sizeof(word), " %.*s ", (int)strcspn(text, ":"), text);
    if (strstr(" bandwidth coverage idle work goodput rebound unknown debt reader deleter copy "
               "prompt ",
               word) != NULL)
        return FAILURE_EFFICIENCY;
    if (strstr(" bounds liveness progress time served flapping verdict readiness kept repaired ",
               word) != NULL)
        return FAILURE_LIVENESS;
    return FAILURE_SAFETY;
}

/* Replaces each number by one '#'. */
static void strip_numbers(const char *text, char ret_text[FAILURES_TEXT_SIZE])
{
    size_t size = 0;
    for (const char *at = text; *at != '\0' && *at != '\n' && size + 1 < FAILURES_TEXT_SIZE; at++) {
        bool digit = isdigit((unsigned char)*at) != 0;
        if (!digit || size == 0 || ret_text[size - 1] != '#')
            ret_text[size++] = (char)(digit ? '#' : *at);
    }
    ret_text[size] = '\0';
}

static void count(struct sim_failures *failures, uint64_t seed, const char *text)
{
    uint32_t i = 0;
    while (i < failures->kind_count && strcmp(failures->kinds[i].text, text) != 0)
        i++;
    failures->count++;
    if (i == FAILURES_KINDS_MAX)
        return;
    struct sim_failure_kind *kind = &failures->kinds[i];
    if (i == failures->kind_count) {
        failures->kind_count++;
        snprintf(kind->text, sizeof(kind->text), "%s", text);
        kind->first = seed;
    }
    kind->first = seed < kind->first ? seed : kind->first;
    kind->count++;
}

void sim_failures_add(struct sim_failures *failures, uint64_t seed, FILE *errors, FILE *out)
{
    char line[FAILURES_LINE_SIZE], text[FAILURES_TEXT_SIZE];
    char sentence[FAILURES_LINE_SIZE] = "its process was killed";
    if (errors != NULL)
        rewind(errors);
    while (errors != NULL && fgets(line, sizeof(line), errors) != NULL)
        (void)sscanf(line, "FAILED: seed %*[0-9]: %4095[^\n]", sentence);
    failures->by_class[sim_failure_class_of(sentence)]++;
    fprintf(out, "FAILED: seed %llu: %s\n", (unsigned long long)seed, sentence);
    fflush(out);
    strip_numbers(sentence, text);
    count(failures, seed, text);
}

void sim_failures_print(const struct sim_failures *failures, FILE *out)
{
    for (uint32_t i = 0; i < failures->kind_count; i++) {
        const struct sim_failure_kind *kind = &failures->kinds[i];
        fprintf(out, "%5llu times, first by seed %llu: %s\n", (unsigned long long)kind->count,
                (unsigned long long)kind->first, kind->text);
    }
}
