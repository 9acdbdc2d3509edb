// SPDX-License-Identifier: Apache-2.0
#include <stddef.h>

struct query;

/* Splits a text such as "a=1&b=2" into fields. Returns null if it has too many, or if memory is short. */
struct query *query_parse(const char *text, size_t length);
/* Writes the key of the first field. Returns -1 if there is none, or if it does not fit. */
int query_first_key(const struct query *query, char *key, size_t size);
void query_free(struct query *query);

/* Whether the bytes are printable ASCII. */
int query_is_plain(const unsigned char *bytes, size_t count);
