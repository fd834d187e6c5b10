#include "admin/progress.h"

#include <string.h>
#include <unistd.h>

#include "admin/report.h"
#include "base/assert.h"

enum { BAR_WIDTH = 30, REDRAW_MS = 100, PRINT_MS = 5000, COUNTS_SIZE = 128 };
/* The rate covers at least so much time and so many steps, once there have been as many. */
enum { RATE_MS = 8000, RATE_STEPS = 10 };

void admin_progress_start(struct admin_progress *progress, FILE *out, const char *label,
                          const char *unit, uint64_t total)
{
    *progress = (struct admin_progress){.out = out, .label = label, .unit = unit, .total = total};
    progress->start_ms = progress->shown_ms = admin_now_ms();
    progress->older.ms = progress->newer.ms = progress->start_ms;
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

/* Returns the recent steps per second. */
static double rate_measure(struct admin_progress *progress, uint64_t done)
{
    uint64_t now_ms = admin_now_ms();
    if (now_ms - progress->newer.ms >= RATE_MS && done >= progress->newer.done + RATE_STEPS) {
        progress->older = progress->newer;
        progress->newer = (struct admin_progress_mark){now_ms, done};
    }
    uint64_t ms = now_ms - progress->older.ms;
    return (double)(done - progress->older.done) * 1000 / (double)(ms == 0 ? 1 : ms);
}

static void draw(struct admin_progress *progress, uint64_t done)
{
    if (progress->total == 0)
        return;
    progress->drawn = progress->terminal;
    char bar[BAR_WIDTH + 1], counts[COUNTS_SIZE], rate_text[ADMIN_NUMBER_SIZE],
        left[ADMIN_NUMBER_SIZE];
    double rate = rate_measure(progress, done);
    size_t filled = (size_t)(done * BAR_WIDTH / progress->total);
    memset(bar, ' ', BAR_WIDTH);
    memset(bar, '#', filled);
    bar[BAR_WIDTH] = '\0';
    if (rate > 0)
        admin_duration((uint64_t)((double)(progress->total - done) * 1000 / rate), left);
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
