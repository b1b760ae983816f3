/*
 * Reports which topic a disk will refuse, and what takes its space. Where read messages must not go early, it also reports that
 * the whole disk will fill. One broker does so for all in the process that share its disk.
 */
#ifndef CROCKET_BROKER_LIFE_DISK_FORECAST_H
#define CROCKET_BROKER_LIFE_DISK_FORECAST_H

#include "broker/counts/log_growth.h"

struct broker;

struct disk_forecast {
    struct log_growth log;
    struct broker *b;
    struct disk_forecast *next; /* in the process */
    uint64_t device;            /* 0: it is not in that list yet */
    int64_t bytes;              /* of the log files and the retained messages */
    int64_t quota;              /* addressBytesPerSecond at the last step */
    int64_t next_file, log_end, next_sample_ms;
};

void disk_forecast_step(struct disk_forecast *f, struct broker *b); /* once a second; f is zeroed at first */
void disk_forecast_end(struct disk_forecast *f);

#endif
