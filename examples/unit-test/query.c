// SPDX-License-Identifier: Apache-2.0
#include "query.h"

#include <stdlib.h>
#include <string.h>

enum { MAX_FIELDS = 4 };

struct query {
  int count;
  char *fields[MAX_FIELDS];
};

static size_t field_length(const char *text, size_t length) {
  size_t at = 0;
  while (at < length && text[at] != '&') at++;
  return at;
}

struct query *query_parse(const char *text, size_t length) {
  struct query *query = calloc(1, sizeof *query);
  for (size_t at = 0; query && at < length; at++) {
    size_t count = field_length(text + at, length - at);
    char *field = query->count < MAX_FIELDS ? calloc(count + 1, 1) : NULL;
    if (!field) {
      query_free(query);
      return NULL;
    }
    query->fields[query->count++] = memcpy(field, text + at, count);
    at += count;
  }
  return query;
}

int query_first_key(const struct query *query, char *key, size_t size) {
  if (query->count == 0) return -1;
  size_t length = strcspn(query->fields[0], "=");
  if (length > size) return -1;
  memcpy(key, query->fields[0], length);
  key[length] = 0;
  return 0;
}

void query_free(struct query *query) {
  for (int i = 0; i < query->count; i++) free(query->fields[i]);
  free(query);
}

int query_is_plain(const unsigned char *bytes, size_t count) {
  for (size_t at = 0; at < count; at++)
    if (bytes[at] < ' ' || bytes[at] > '~') return 0;
  return 1;
}
