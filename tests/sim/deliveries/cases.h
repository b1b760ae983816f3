/* Single cases of the gRPC port; the process ends when one fails. */
#ifndef CROCKET_TESTS_DELIVERIES_CASES_H
#define CROCKET_TESTS_DELIVERIES_CASES_H

void run_cases(void);

#endif
