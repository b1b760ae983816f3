/* Cases with a consumer that keeps running, and so has its own offset, while the brokers have to move it. */
#ifndef CROCKET_TESTS_GROUP_RESETS_H
#define CROCKET_TESTS_GROUP_RESETS_H

void confirmed_reset_acts_once(void);
void consumer_outlives_the_end_of_the_log(void);

#endif
