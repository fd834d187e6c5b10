/* print_row NODES -- prints the position of an import as the cluster stores it. No command of clients reads that row. */
#include <stdio.h>

#include "admin/services/follow/site.h"

int main(int argc, char **argv)
{
    static struct admin_view view;
    static struct admin_follow_site site = {.view = &view};
    if (argc != 2 || admin_view_open(&view, &(struct admin_target_options){.nodes = argv[1]}) != 0)
        return 2;
    bool is_printed = admin_follow_site_read(&site) == ADMIN_FOLLOW_DONE &&
                      fwrite(site.row.data, site.row.size, 1, stdout) == 1;
    fputs(site.trouble.text, stderr);
    admin_follow_site_close(&site);
    admin_view_close(&view);
    return !is_printed;
}
