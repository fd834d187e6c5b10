/*
 * admin/inspect/report/commands -- `report`: collects what a bug report needs into one file.
 */
#ifndef TORC_ADMIN_INSPECT_REPORT_COMMANDS_H
#define TORC_ADMIN_INSPECT_REPORT_COMMANDS_H

int admin_report_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSPECT_REPORT_COMMANDS_H */
