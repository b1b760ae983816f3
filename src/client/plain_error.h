/* Errors for people. Programs, JSON and "crocket admin" keep the server's own code and remark. Thread-safe. */
#ifndef CROCKET_CLIENT_PLAIN_ERROR_H
#define CROCKET_CLIENT_PLAIN_ERROR_H

enum { PLAIN_ERROR = 1024 };

/* Returns the text of an error with a server's refusal in the user's words: without the numeric code, and with advice in
 * place of the remarks that clients match. The result is `out`, or the text itself if it has no refusal. */
const char *rmq_plain_error(const char *text, char out[PLAIN_ERROR]);

#endif
