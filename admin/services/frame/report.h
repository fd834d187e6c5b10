/*
 * admin/services/frame/report -- the message that tells a node how far a service has come. The node shows the
 * report in its status and metrics. Pure.
 */
#ifndef TORC_ADMIN_SERVICES_FRAME_REPORT_H
#define TORC_ADMIN_SERVICES_FRAME_REPORT_H

#include "lib/base/assert.h"
#include "lib/wire/torc.pb-c.h"

/* Borrows the texts. `trouble` is NULL or "" while the service works. The caller adds the figures of its kind. */
static inline Torc__Wire__ToolReport admin_service_report(Torc__Wire__ToolReport__Kind kind,
                                                          const char *phase, const char *trouble)
{
    TORC_ASSERT(phase != NULL);
    Torc__Wire__ToolReport report = TORC__WIRE__TOOL_REPORT__INIT;
    report.kind = kind;
    report.phase = (char *)(uintptr_t)phase;
    if (trouble != NULL)
        report.trouble = (char *)(uintptr_t)trouble;
    return report;
}

/* Returns the body of a WIRE_TYPE_BACKUP message, which borrows the report. */
static inline Torc__Wire__Backup admin_service_report_step(const Torc__Wire__ToolReport *report)
{
    Torc__Wire__Backup step = TORC__WIRE__BACKUP__INIT;
    step.id = 1;
    step.step = TORC__WIRE__BACKUP__STEP__REPORT;
    step.report = (Torc__Wire__ToolReport *)(uintptr_t)report;
    return step;
}

#endif /* TORC_ADMIN_SERVICES_FRAME_REPORT_H */
