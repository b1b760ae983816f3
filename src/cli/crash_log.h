/*
 * A process that crashes or fails an assertion writes a report to standard error and to its log file, and then dies by
 * its signal. docs/monitoring.md says how to read the report. Only for the executable: libcrocket leaves signals to its
 * application.
 *
 * If the variable CROCKET_CRASH_LOG names a file, the process also adds a line to that file. That is for tests, whose
 * servers run in the background and are killed in the end, so that nobody sees how they ended.
 */
#ifndef CROCKET_CLI_CRASH_LOG_H
#define CROCKET_CLI_CRASH_LOG_H

/* Installs the handler. Call it before any thread starts. `command` names the process, and `commit` may be empty. */
void crash_log_init(const char *command, const char *version, const char *commit);
/* Aborts, with the assertion in the report. */
_Noreturn void crash_log_assertion(const char *condition, const char *file, unsigned line, const char *function);

#endif
