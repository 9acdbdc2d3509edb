// SPDX-License-Identifier: Apache-2.0
// Models of the functions behind the macros of <obstack.h>. The sizes of chunks and their padding are not
// modelled, so no counterexample passes a call.
//
// `struct pool` has the layout of `struct obstack`. The object that is being built reaches from `object` to
// `next`. A chunk starts with two pointers: to its end, and to the previous chunk.

// Gets a chunk from the program's allocator, and starts an empty object in it.
void __push_chunk(void *obstack, long size, char **previous) {
  struct pool { long chunk_size; char **chunk, *object, *next, *limit, *scratch; int mask; void *allocate, *release, *argument; unsigned has_argument : 1, may_have_empty_object : 1, has_failed : 1; } *pool = obstack;
  char **chunk;
  IF_USED(_obstack_begin_1) if (pool->has_argument) chunk = ((void *(*)(void *, long))pool->allocate)(pool->argument, size); else
  chunk = ((void *(*)(long))pool->allocate)(size);
  if (!chunk) {
    // The handler must not return.
    IF_USED(obstack_alloc_failed_handler) { extern void (*obstack_alloc_failed_handler)(void); obstack_alloc_failed_handler(); __invalid_argument(); }
    exit(__unmodelled_int());
  }
  chunk[0] = (char *)chunk + size;
  chunk[1] = (char *)previous;
  pool->chunk = chunk;
  pool->limit = (char *)chunk + size;
  pool->object = pool->next = (char *)(chunk + 2) + (__unmodelled_int() & pool->mask);
  pool->may_have_empty_object = 0;
}

// By default a chunk has a little less than a page, and objects have the alignment of some basic type.
int _obstack_begin(void *obstack, int size, int alignment, void *allocate, void *release) {
  struct pool { long chunk_size; char **chunk, *object, *next, *limit, *scratch; int mask; void *allocate, *release, *argument; unsigned has_argument : 1, may_have_empty_object : 1, has_failed : 1; } *pool = obstack;
  __over_approximate("result of a function of <obstack.h>");
  pool->chunk_size = size ? size : 4096 - (__unmodelled_uchar() & 63);
  pool->mask = alignment ? alignment - 1 : 15 >> (__unmodelled_uchar() & 3);
  pool->allocate = allocate;
  pool->release = release;
  pool->has_argument = 0;
  pool->has_failed = 0;
  __push_chunk(pool, pool->chunk_size, 0);
  return 1;
}

// Moves the object to a chunk with room for `more` bytes. A chunk that held nothing else is released.
void _obstack_newchunk(void *obstack, int more) {
  struct pool { long chunk_size; char **chunk, *object, *next, *limit, *scratch; int mask; void *allocate, *release, *argument; unsigned has_argument : 1, may_have_empty_object : 1, has_failed : 1; } *pool = obstack;
  __over_approximate("result of a function of <obstack.h>");
  char **old = pool->chunk, *object = pool->object;
  long length = pool->next - object;
  _Bool may_be_alone = !pool->may_have_empty_object && object - (char *)(old + 2) <= pool->mask;
  long size = 2 * sizeof *old + pool->mask + length + more + (__unmodelled_ulong() >> 3);
  __push_chunk(pool, size < pool->chunk_size ? pool->chunk_size : size, old);
  memmove(pool->object, object, length);
  pool->next += length;
  if (may_be_alone && __unmodelled_bool()) {
    pool->chunk[1] = old[1];
    IF_USED(_obstack_begin_1) if (pool->has_argument) ((void (*)(void *, void *))pool->release)(pool->argument, old); else
    ((void (*)(void *))pool->release)(old);
  }
}

// Releases `object` and all later objects; for a null pointer, all chunks.
void obstack_free(void *obstack, void *object) {
  struct pool { long chunk_size; char **chunk, *object, *next, *limit, *scratch; int mask; void *allocate, *release, *argument; unsigned has_argument : 1, may_have_empty_object : 1, has_failed : 1; } *pool = obstack;
  __over_approximate("result of a function of <obstack.h>");
  for (char **chunk = pool->chunk, **previous; chunk; chunk = previous) {
    if (object && (size_t)chunk < (size_t)object && (size_t)object <= (size_t)chunk[0]) {
      pool->chunk = chunk;
      pool->limit = chunk[0];
      pool->object = pool->next = object;
      return;
    }
    previous = (char **)chunk[1];
    IF_USED(_obstack_begin_1) if (pool->has_argument) ((void (*)(void *, void *))pool->release)(pool->argument, chunk); else
    ((void (*)(void *))pool->release)(chunk);
    pool->may_have_empty_object = 1;
  }
  if (object) abort();
}

// The latest record of an object that is told apart from its chunk.
void **__obstack_records(void) {
  static void *latest;
  return &latest;
}

// A new object that stands for the `size` bytes at `position` in a chunk.
void *__obstack_object(void *position, size_t size, int is_copy) {
  struct record { struct record *previous; void *object, *position; } *record = __new_storage(sizeof *record, sizeof record);
  __over_approximate("the place of an object in an obstack");
  void *object = __new_storage(size, 1);
  if (is_copy) __check_read(position, size), __copy(object, position, size);
  record->previous = *__obstack_records();
  record->object = object;
  record->position = position;
  *__obstack_records() = record;
  return object;
}

// Ends any of those objects. Returns the position of any, among them that of `object`; null for null.
void *__obstack_release(void *object) {
  struct record { struct record *previous; void *object, *position; } *record = *__obstack_records();
  void *position = 0;
  for (; record; record = record->previous) {
    if (object && __unmodelled_bool()) position = record->position;
    if (record->object && __unmodelled_bool()) __end_storage(record->object), record->object = 0;
  }
  return position;
}
