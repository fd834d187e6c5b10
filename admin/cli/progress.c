#include "admin/cli/progress.h"

#include <string.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/assert.h"

enum { BAR_WIDTH = 30, REDRAW_MS = 100, PRINT_MS = 5000 };

void admin_progress_start(struct admin_progress *progress, FILE *out, const char *label,
                          const char *unit, uint64_t total)
{
    *progress = (struct admin_progress){.out = out, .label = label, .unit = unit, .total = total};
    progress->start_ms = progress->shown_ms = admin_now_ms();
    progress->speed = admin_speed_start(progress->start_ms);
    progress->terminal = isatty(fileno(out)) == 1;
}

/* Returns "25%  250 of 1,000 keys". */
static struct admin_text counts_text(const struct admin_progress *progress, uint64_t done)
{
    return admin_text("%3u%%  %s of %s %s", (unsigned)(done * 100 / progress->total),
                      admin_count(done).text, admin_count(progress->total).text, progress->unit);
}

static void draw(struct admin_progress *progress, uint64_t done)
{
    if (progress->total == 0)
        return;
    progress->drawn = progress->terminal;
    const double rate = admin_speed_take(&progress->speed, done, admin_now_ms());
    const size_t filled = (size_t)(done * BAR_WIDTH / progress->total);
    struct admin_text bar = admin_text("[%*s] ", BAR_WIDTH, "");
    memset(bar.text + 1, '#', filled);
    const struct admin_text left =
        rate > 0 ? admin_duration((uint64_t)((double)(progress->total - done) * 1000 / rate))
                 : admin_text("?");
    const struct admin_text speed =
        rate > 0 && rate < 10 ? admin_text("%.2g", rate) : admin_count((uint64_t)rate);
    fprintf(progress->out, "%s%s %s%s  %s/s  %s left%s", progress->terminal ? "\r" : "",
            progress->label, progress->terminal ? bar.text : "", counts_text(progress, done).text,
            speed.text, left.text, progress->terminal ? "\033[K" : "\n");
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
