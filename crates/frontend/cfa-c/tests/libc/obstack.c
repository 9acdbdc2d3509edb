// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <obstack.h>
#include <stdlib.h>

static struct obstack pool;

static void *allocate(long size) { return see(1), malloc(size); }
static void release(void *chunk) { see(2), free(chunk); }
static void begin(void) {
  see(CALL(_obstack_begin, &pool, 64, 1, allocate, release)), see(obstack_room(&pool));
  obstack_1grow_fast(&pool, 'a');
}

static void cases(void) {
  CASE begin(), CALL(obstack_free, &pool, 0);
  CASE begin(), CALL(_obstack_newchunk, &pool, 100), see(obstack_object_size(&pool)), see(*pool.object_base), see(!pool.chunk->prev);
}
