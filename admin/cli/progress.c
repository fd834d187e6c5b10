#include "admin/cli/progress.h"

#include <string.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/assert.h"

enum { BAR_WIDTH = 30, REDRAW_MS = 100, PRINT_MS = 5000, COUNTS_SIZE = 128 };

void admin_progress_start(struct admin_progress *progress, FILE *out, const char *label,
                          const char *unit, uint64_t total)
{
    *progress = (struct admin_progress){.out = out, .label = label, .unit = unit, .total = total};
    progress->start_ms = progress->shown_ms = admin_now_ms();
    progress->speed = admin_speed_start(progress->start_ms);
    progress->terminal = isatty(fileno(out)) == 1;
}

/* Writes "25%  250 of 1,000 keys", or "750 keys left". */
static void counts_write(const struct admin_progress *progress, uint64_t done, char *text,
                         size_t text_size)
{
    char counts[2][ADMIN_NUMBER_SIZE];
    if (progress->counts_down)
        snprintf(text, text_size, "%s %s left", admin_count(progress->total - done, counts[0]),
                 progress->unit);
    else
        snprintf(text, text_size, "%3u%%  %s of %s %s", (unsigned)(done * 100 / progress->total),
                 admin_count(done, counts[0]), admin_count(progress->total, counts[1]),
                 progress->unit);
}

static void draw(struct admin_progress *progress, uint64_t done)
{
    if (progress->total == 0)
        return;
    progress->drawn = progress->terminal;
    char bar[BAR_WIDTH + 1], counts[COUNTS_SIZE], rate_text[ADMIN_NUMBER_SIZE],
        left[ADMIN_NUMBER_SIZE];
    double rate = admin_speed_take(&progress->speed, done, admin_now_ms());
    size_t filled = (size_t)(done * BAR_WIDTH / progress->total);
    memset(bar, ' ', BAR_WIDTH);
    memset(bar, '#', filled);
    bar[BAR_WIDTH] = '\0';
    uint64_t left_ms =
        rate > 0 ? (uint64_t)((double)(progress->total - done) * 1000 / rate) : UINT64_MAX;
    if (left_ms < progress->left_ms_min)
        left_ms = progress->left_ms_min;
    if (left_ms != UINT64_MAX)
        admin_duration(left_ms, left);
    else
        snprintf(left, sizeof(left), "?");
    if (rate > 0 && rate < 10)
        snprintf(rate_text, sizeof(rate_text), "%.2g", rate);
    else
        admin_count((uint64_t)rate, rate_text);
    counts_write(progress, done, counts, sizeof(counts));
    fprintf(progress->out, "%s%s %s%s%s%s  %s/s  %s left%s", progress->terminal ? "\r" : "",
            progress->label, progress->terminal ? "[" : "", progress->terminal ? bar : "",
            progress->terminal ? "] " : "", counts, rate_text, left,
            progress->terminal ? "\033[K" : "\n");
    fflush(progress->out);
}

void admin_progress_show(struct admin_progress *progress, uint64_t done)
{
    TORC_ASSERT(done <= progress->total);
    uint64_t now_ms = admin_now_ms();
    if (now_ms - progress->shown_ms < (uint64_t)(progress->terminal ? REDRAW_MS : PRINT_MS))
        return;
    progress->shown_ms = now_ms;
    draw(progress, done);
}

void admin_progress_break(struct admin_progress *progress)
{
    if (progress->drawn)
        fputc('\n', progress->out);
    progress->drawn = false;
}

void admin_progress_end(struct admin_progress *progress, uint64_t done)
{
    if (!progress->terminal)
        return;
    draw(progress, done);
    admin_progress_break(progress);
}
