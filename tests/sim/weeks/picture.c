#include "tests/sim/weeks/picture.h"

#include <stdio.h>

#include "tests/sim/weeks/run.h"

enum { WIDTH = 840, LEFT = 58, RIGHT = 820, FIRST_TOP = 110, PANEL_HEIGHT = 274, SEED = 1 };
enum { PLOT_HEIGHT = 140, GAP = 16, BARS_HEIGHT = 44 };

static const char style[] =
    "<style>\n"
    "svg { font: 12px -apple-system, \"Segoe UI\", Helvetica, Arial, sans-serif; }\n"
    "text { fill: #1f2328; }\n"
    ".page { fill: #ffffff; stroke: #d0d7de; }\n"
    ".head { font-size: 14px; font-weight: 600; }\n"
    ".note { fill: #59636e; }\n"
    ".grid { stroke: #d8dee4; fill: none; }\n"
    ".band { fill: #e6eaef; }\n"
    ".line { stroke: currentColor; stroke-width: 2; fill: none; }\n"
    ".shard { color: #0969da; } .node { color: #1a7f37; } .order { color: #bc4c00; }\n"
    ".off { color: #8c959f; stroke-dasharray: 4 4; }\n"
    ".hour { color: #0969da; stroke-width: 1; opacity: 0.4; }\n"
    ".mark { fill: #8250df; }\n"
    "@media (prefers-color-scheme: dark) {\n"
    "  text { fill: #f0f6fc; }\n"
    "  .page { fill: #0d1117; stroke: #3d444d; }\n"
    "  .note { fill: #9198a1; }\n"
    "  .grid { stroke: #2f353d; }\n"
    "  .band { fill: #212830; }\n"
    "  .shard, .hour { color: #4493f8; } .node { color: #3fb950; } .order { color: #f0883e; }\n"
    "  .mark { fill: #ab7df8; }\n"
    "}\n"
    "</style>\n";

struct panel {
    const char *scenario, *title;
    double share_max; /* The top of the plot. Its bottom is 1. */
    bool shows_hours;
    double top;
    uint32_t hour_count;
};

static void text(const char *class, double x, double y, const char *anchor, const char *words)
{
    printf("<text class=\"%s\" x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\">%s</text>\n", class, x, y,
           anchor, words);
}

static void stroke(const char *class, double x1, double y1, double x2, double y2)
{
    printf("<polyline class=\"%s\" points=\"%.1f,%.1f %.1f,%.1f\"/>\n", class, x1, y1, x2, y2);
}

static void band(double x, double y, double width, double height)
{
    printf("<rect class=\"band\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\"/>\n", x, y,
           width, height);
}

static void mark(double x, double y)
{
    printf("<path class=\"mark\" d=\"M%.1f,%.1f l-4,-7 h8 z\"/>\n", x, y);
}

static double x_of(const struct panel *panel, uint32_t hour)
{
    return LEFT + (double)(RIGHT - LEFT) * hour / panel->hour_count;
}

static double y_of(const struct panel *panel, double share)
{
    share = share < panel->share_max ? share : panel->share_max;
    return panel->top + PLOT_HEIGHT * (panel->share_max - share) / (panel->share_max - 1);
}

enum series { MEAN_SHARD, MEAN_NODE, PRESENT_SHARD };

static void curve(const struct panel *panel, const char *class, const struct outcome *outcome,
                  enum series series)
{
    printf("<polyline class=\"line %s\" points=\"", class);
    for (uint32_t h = 0; h < panel->hour_count; h++) {
        const struct hour *hour = &outcome->hours[h];
        double share = series == MEAN_SHARD  ? hour->mean.shard
                       : series == MEAN_NODE ? hour->mean.node
                                             : hour->present.shard;
        printf("%s%.1f,%.0f", h == 0 ? "" : " ", x_of(panel, h), y_of(panel, share));
    }
    printf("\"/>\n");
}

static void axes(const struct panel *panel, const struct outcome *outcome)
{
    const double height = PLOT_HEIGHT + GAP + BARS_HEIGHT;
    char label[32];
    for (uint32_t h = 0, first = 0; h < panel->hour_count; h++) {
        if (!outcome->hours[h].is_forbidden)
            first = h + 1;
        else if (h + 1 == panel->hour_count || !outcome->hours[h + 1].is_forbidden)
            band(x_of(panel, first), panel->top, x_of(panel, h + 1) - x_of(panel, first), height);
        if (outcome->hours[h].has_new_leader)
            mark(x_of(panel, h), panel->top);
    }
    for (int i = 0; i <= 4; i++) {
        double share = 1 + (panel->share_max - 1) * i / 4;
        stroke("grid", LEFT, y_of(panel, share), RIGHT, y_of(panel, share));
        snprintf(label, sizeof(label), "%.2f", share);
        text("note", LEFT - 8, y_of(panel, share) + 4, "end", label);
    }
    stroke("grid", LEFT, panel->top + height, RIGHT, panel->top + height);
    for (uint32_t day = 0; day * 24 <= panel->hour_count; day += 7) {
        snprintf(label, sizeof(label), "day %u", day);
        text("note", x_of(panel, day * 24), panel->top + height + 16,
             day * 24 == panel->hour_count ? "end" : "middle", label);
    }
}

/* An order of leaders copies nothing, and still gets a short bar. */
static void bars(const struct panel *panel, const struct outcome *outcome)
{
    const double bottom = panel->top + PLOT_HEIGHT + GAP + BARS_HEIGHT;
    double most = GIB;
    char label[32];
    for (uint32_t h = 0; h < panel->hour_count; h++)
        most = outcome->hours[h].moved_bytes > most ? outcome->hours[h].moved_bytes : most;
    for (uint32_t h = 0; h < panel->hour_count; h++) {
        double height = 3 + (BARS_HEIGHT - 3) * outcome->hours[h].moved_bytes / most;
        if (outcome->hours[h].order_count > 0)
            stroke("line order", x_of(panel, h), bottom, x_of(panel, h), bottom - height);
    }
    snprintf(label, sizeof(label), "%.0f GiB", most / GIB);
    text("note", LEFT - 8, bottom - BARS_HEIGHT + 10, "end", label);
    text("note", LEFT - 8, bottom + 2, "end", "0");
}

static void draw_panel(struct panel *panel)
{
    static struct outcome on, off;
    struct run_options options = {.scenario = scenario_find(panel->scenario), .seed = SEED};
    run_scenario(&options, &on);
    options.is_off = true;
    run_scenario(&options, &off);
    panel->hour_count = options.scenario->days * 24;
    text("head", LEFT, panel->top - 14, "start", panel->title);
    axes(panel, &on);
    curve(panel, "off", &off, MEAN_SHARD);
    if (panel->shows_hours)
        curve(panel, "hour", &on, PRESENT_SHARD);
    curve(panel, "node", &on, MEAN_NODE);
    curve(panel, "shard", &on, MEAN_SHARD);
    bars(panel, &on);
}

static void legend(void)
{
    static const struct {
        const char *class, *words;
        double x, y;
    } lines[] = {{"line shard", "busiest shard, mean of a day", 16, 46},
                 {"line hour", "busiest shard at that hour", 226, 46},
                 {"line node", "busiest node, mean of a day", 426, 46},
                 {"line off", "busiest shard, balancing off", 636, 46},
                 {"line order", "an order, and its bytes", 16, 66}};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        stroke(lines[i].class, lines[i].x, lines[i].y, lines[i].x + 20, lines[i].y);
        text("note", lines[i].x + 26, lines[i].y + 4, "start", lines[i].words);
    }
    mark(236, 70);
    text("note", 252, 70, "start", "new leader of shard 0");
    band(426, 60, 20, 12);
    text("note", 452, 70, "start",
         "no order allowed: a failure, repair, upgrade, restore or pause");
}

void picture_print(void)
{
    static const char title[] = "Load over its share, in simulated weeks of automatic balancing";
    struct panel panels[] = {
        {"daily", "6 nodes, with tenants that peak at different hours: moves stop", 2, true,
         .top = FIRST_TOP},
        {"life-12", "12 nodes, also with growing tenants, a wandering hot spot and failures", 5,
         false, .top = FIRST_TOP + PANEL_HEIGHT}};
    const int height = FIRST_TOP + 2 * PANEL_HEIGHT - 44;
    printf("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" width=\"%d\" "
           "height=\"%d\" role=\"img\">\n<title>%s</title>\n%s",
           WIDTH, height, WIDTH, height, title, style);
    printf("<rect class=\"page\" x=\"0.5\" y=\"0.5\" width=\"%d\" height=\"%d\" rx=\"6\"/>\n",
           WIDTH - 1, height - 1);
    text("head", 16, 26, "start", title);
    legend();
    draw_panel(&panels[0]);
    draw_panel(&panels[1]);
    printf("</svg>\n");
}
