// SPDX-License-Identifier: Apache-2.0
// Models of the streams of <zlib.h>. They follow the buffers and the allocator of a stream. The data, the
// amounts and the results are not modelled, so no counterexample passes an open stream.
//
// A stream has up to five blocks from its allocator, whose contents are not modelled. Its opaque member `state`
// points to an object of the models with thirteen words: those blocks, their sizes, the stream, whether
// that compresses, and its gzip header.

void *__zlib_malloc(void *opaque, unsigned items, unsigned size) { return malloc(items * size); }

void __zlib_free(void *opaque, void *block) { free(block); }

// Writes to a block, if there is one. Only an allocator of the program lets that see the contents.
void __zlib_use(struct z_stream_s *stream, void **state, int number) {
  if (!state[number]) return;
  size_t size = stream->zalloc == (char *)__zlib_malloc ? 1 : ((size_t *)state)[5 + number];
  __overwrite(state[number], size, "the state of a zlib stream");
}

// Gets a block from the allocator of a stream.
void __zlib_allocate(struct z_stream_s *stream, void **state, int number, unsigned size) {
  unsigned items = __unmodelled_uint();
  __VERIFIER_assume(1 <= items && items <= 1 << 16);
  // The first block is a structure, and the others are arrays.
  size_t bytes = number ? (size_t)items * size : items;
  if (!number) size = items, items = 1;
  if (stream->zalloc == (char *)__zlib_malloc) state[number] = __zlib_malloc(0, items, size);
  else state[number] = ((void *(*)(void *, unsigned, unsigned))stream->zalloc)(stream->opaque, items, size);
  ((size_t *)state)[5 + number] = bytes;
  __zlib_use(stream, state, number);
}

void __zlib_release(struct z_stream_s *stream, void *block) {
  if (!block) return;
  if (stream->zfree == (char *)__zlib_free) __zlib_free(0, block);
  else ((void (*)(void *, void *))stream->zfree)(stream->opaque, block);
}

// The state of an open stream of one direction, or null. All its blocks must still be live.
void **__zlib_state(struct z_stream_s *stream, _Bool compresses) {
  if (!stream) return 0;
  __inspect(stream->zalloc);
  if (!stream->zalloc || !stream->zfree) return 0;
  __inspect(stream->state);
  if (!stream->state) return 0;
  __over_approximate("the state of a zlib stream");
  void **state = (void **)stream->state;
  if (state[10] != stream || ((size_t *)state)[11] != compresses) return 0;
  __zlib_use(stream, state, 0);
  __zlib_use(stream, state, 1);
  __zlib_use(stream, state, 2);
  __zlib_use(stream, state, 3);
  __zlib_use(stream, state, 4);
  return state;
}

// May store one of the library's messages.
void __zlib_complain(struct z_stream_s *stream) {
  static char *messages[64];
  if (!__unmodelled_bool()) return;
  unsigned number = __unmodelled_uchar() % 64;
  char *message = messages[number];
  if (!message) {
    size_t length = 1 + __unmodelled_uchar() % 64;
    message = __new_read_only_storage(length + 1, 1);
    __VERIFIER_assume(!message[length]);
    messages[number] = message;
  }
  stream->msg = message;
}

// A raw stream has no checksum.
void __zlib_update_checksum(struct z_stream_s *stream) {
  if (__unmodelled_bool()) stream->adler = __unmodelled_uint();
}

// Z_STREAM_ERROR is -2.
int __zlib_reset(struct z_stream_s *stream, _Bool compresses) {
  if (!__zlib_state(stream, compresses)) return -2;
  stream->total_in = stream->total_out = 0;
  stream->msg = 0;
  __zlib_update_checksum(stream);
  // Z_UNKNOWN is 2. Recent versions clear it when they decompress.
  if (compresses) stream->data_type = 2;
  else if (__unmodelled_bool()) stream->data_type = 0;
  return 0;
}

int __zlib_end(struct z_stream_s *stream, _Bool compresses) {
  void **state = __zlib_state(stream, compresses);
  if (!state) return -2;
  stream->state = state[0];
  __zlib_release(stream, state[4]);
  __zlib_release(stream, state[3]);
  __zlib_release(stream, state[2]);
  __zlib_release(stream, state[1]);
  __zlib_release(stream, state[0]);
  __end_storage(state);
  stream->state = 0;
  // Z_DATA_ERROR says that output was pending.
  return compresses && __unmodelled_bool() ? -3 : 0;
}

// Gives a stream the default for each function of its allocator that it lacks.
void __zlib_complete_allocator(struct z_stream_s *stream) {
  __inspect(stream->zalloc, stream->zfree);
  if (!stream->zalloc) {
    stream->zalloc = (char *)__zlib_malloc;
    stream->opaque = 0;
  }
  if (!stream->zfree) stream->zfree = (char *)__zlib_free;
  // Only a call links a model.
  if (0) __zlib_free(0, 0);
}

// Z_VERSION_ERROR is -6, and Z_MEM_ERROR is -4. Invalid parameters are found before or after the allocation.
int __zlib_begin(struct z_stream_s *stream, const char *version, int size, _Bool compresses) {
  if (!version || version[0] != '1' || size != sizeof *stream) return -6;
  if (!stream) return -2;
  __over_approximate("the state of a zlib stream");
  stream->msg = 0;
  __zlib_complete_allocator(stream);
  if (__unmodelled_bool()) return -2;
  void **state = __new_storage(13 * sizeof(void *), 8);
  state[1] = state[2] = state[3] = state[4] = 0;
  state[10] = stream;
  IF_USED(inflateGetHeader deflateSetHeader) state[12] = 0;
  ((size_t *)state)[11] = compresses;
  __zlib_allocate(stream, state, 0, 1);
  if (!state[0]) {
    __end_storage(state);
    return -4;
  }
  stream->state = (char *)state;
  if (!compresses && __unmodelled_bool()) {
    __zlib_end(stream, 0);
    return -2;
  }
  if (compresses) {
    __zlib_allocate(stream, state, 1, 2);
    __zlib_allocate(stream, state, 2, 2);
    __zlib_allocate(stream, state, 3, 2);
    if (__unmodelled_bool()) __zlib_allocate(stream, state, 4, 4);
    else __zlib_allocate(stream, state, 4, 5);
    if (!state[1] || !state[2] || !state[3] || !state[4]) {
      __zlib_complain(stream);
      __zlib_end(stream, 1);
      return -4;
    }
  }
  __zlib_reset(stream, compresses);
  return 0;
}

// Reads any of some bytes.
void __zlib_read(const char *bytes, unsigned count) {
  unsigned position = __unmodelled_uint();
  if (position >= count) return;
  __inspect(bytes[position]);
  if (bytes[position]) __over_approximate("the input of zlib");
}

// Allocates the window of a stream that decompresses, which happens when that is first needed.
void __zlib_may_need_window(struct z_stream_s *stream, void **state) {
  if (!state[1] && __unmodelled_bool()) __zlib_allocate(stream, state, 1, 1);
}

// The results range from Z_BUF_ERROR to Z_NEED_DICT.
int __zlib_result(void) {
  int result = __unmodelled_int();
  __VERIFIER_assume(-5 <= result && result <= 2);
  return result;
}

// May read or write the gzip header of a stream. `struct header` has the layout of `gz_header`.
void __zlib_use_header(void *given, _Bool compresses) {
  struct header { int text; unsigned long time; int flags, system; char *extra; unsigned extra_length, most_extra; char *name; unsigned most_name; char *comment; unsigned most_comment; int has_checksum, is_done; } *header = given;
  if (!header || __unmodelled_bool()) return;
  if (compresses) {
    __inspect(header->text, header->time, header->system, header->has_checksum);
    __check_read(header, sizeof *header);
    if (header->extra) __zlib_read(header->extra, header->extra_length & 0xffff);
    if (header->name && strlen(header->name)) __over_approximate("a gzip header");
    if (header->comment && strlen(header->comment)) __over_approximate("a gzip header");
    return;
  }
  if (header->extra && __unmodelled_bool()) __overwrite(header->extra, header->most_extra, "a gzip header");
  if (header->name && __unmodelled_bool()) __overwrite(header->name, header->most_name, "a gzip header");
  if (header->comment && __unmodelled_bool()) __overwrite(header->comment, header->most_comment, "a gzip header");
  if (__unmodelled_bool()) header->extra = 0;
  if (__unmodelled_bool()) header->name = 0;
  if (__unmodelled_bool()) header->comment = 0;
  header->is_done = __unmodelled_int();
  if (__unmodelled_bool()) return;
  header->text = __unmodelled_int(), header->time = __unmodelled_ulong(), header->flags = __unmodelled_int();
  header->system = __unmodelled_int(), header->extra_length = __unmodelled_uint(), header->has_checksum = __unmodelled_int();
}

// Takes some input and gives some output. It may look at more input than it takes.
int __zlib_process(struct z_stream_s *stream, _Bool compresses) {
  void **state = __zlib_state(stream, compresses);
  if (!state) return -2;
  __zlib_complain(stream);
  __inspect(stream->next_in, stream->avail_in, stream->next_out, stream->avail_out);
  if (!stream->next_out || (!stream->next_in && stream->avail_in)) return -2;
  unsigned taken = __unmodelled_uint(), given = __unmodelled_uint();
  __VERIFIER_assume(taken <= stream->avail_in && given <= stream->avail_out);
  __zlib_read(stream->next_in, stream->avail_in);
  IF_USED(inflateGetHeader deflateSetHeader) __zlib_use_header(state[12], compresses);
  if (given) {
    __overwrite(stream->next_out, given, "the output of zlib");
    stream->next_out += given;
    stream->avail_out -= given;
  }
  if (taken) {
    stream->next_in += taken;
    stream->avail_in -= taken;
  }
  __zlib_update_checksum(stream);
  stream->total_out = __unmodelled_ulong();
  if (!compresses) __zlib_may_need_window(stream, state);
  __zlib_update_checksum(stream);
  stream->total_in = __unmodelled_ulong();
  stream->total_out = __unmodelled_ulong();
  stream->data_type = __unmodelled_int();
  return __zlib_result();
}

int inflateInit_(struct z_stream_s *stream, const char *version, int size) { return __zlib_begin(stream, version, size, 0); }

int inflateInit2_(struct z_stream_s *stream, int bits, const char *version, int size) { return __zlib_begin(stream, version, size, 0); }

int inflate(struct z_stream_s *stream, int flush) { return __zlib_process(stream, 0); }

int inflateSetDictionary(struct z_stream_s *stream, const unsigned char *bytes, unsigned count) {
  void **state = __zlib_state(stream, 0);
  if (!state) return -2;
  __zlib_read((const char *)bytes, count);
  __zlib_may_need_window(stream, state);
  return __zlib_result();
}

int inflateReset(struct z_stream_s *stream) { return __zlib_reset(stream, 0); }

// A window of another size is freed.
int inflateReset2(struct z_stream_s *stream, int bits) {
  void **state = __zlib_state(stream, 0);
  if (!state || __unmodelled_bool()) return -2;
  if (__unmodelled_bool()) {
    __zlib_release(stream, state[1]);
    state[1] = 0;
  }
  return __zlib_reset(stream, 0);
}

int inflateValidate(struct z_stream_s *stream, int checks) { return __zlib_state(stream, 0) ? 0 : -2; }

int inflateEnd(struct z_stream_s *stream) { return __zlib_end(stream, 0); }

// Only a stream with the format of gzip takes a header.
int __zlib_keep_header(struct z_stream_s *stream, void *header, _Bool compresses) {
  void **state = __zlib_state(stream, compresses);
  if (!state || __unmodelled_bool()) return -2;
  state[12] = header;
  // The library stores to the header at once.
  if (!compresses) __check_write(header, 1), __zlib_use_header(header, 0);
  return 0;
}

int inflateGetHeader(struct z_stream_s *stream, void *header) { return __zlib_keep_header(stream, header, 0); }

// The state of such a stream has one block, and two more words: the window and its size. It names no stream,
// so the other functions reject it.
int inflateBackInit_(struct z_stream_s *stream, int bits, unsigned char *window, const char *version, int size) {
  if (!version || version[0] != '1' || size != sizeof *stream) return -6;
  if (!stream || !window || bits < 8 || bits > 15) return -2;
  __over_approximate("the state of a zlib stream");
  stream->msg = 0;
  __zlib_complete_allocator(stream);
  void **state = __new_storage(14 * sizeof(void *), 8);
  state[10] = 0;
  state[12] = window;
  ((size_t *)state)[13] = 1u << bits;
  __zlib_allocate(stream, state, 0, 1);
  if (!state[0]) {
    __end_storage(state);
    return -4;
  }
  stream->state = (char *)state;
  return 0;
}

// Asks `input` for bytes whenever it has none left, and passes the start of the window to `output`.
int inflateBack(struct z_stream_s *stream, unsigned (*input)(void *, const char **), void *source, int (*output)(void *, void *, unsigned), void *sink) {
  if (!stream || !stream->state) return -2;
  void **state = (void **)stream->state;
  void *window = state[12];
  size_t size = ((size_t *)state)[13];
  const char *next = stream->next_in;
  unsigned available = next ? stream->avail_in : 0;
  __inspect(next, available);
  stream->msg = 0;
  do {
    __zlib_use(stream, state, 0);
    if (!available && __unmodelled_bool()) {
      available = input(source, &next);
      if (!available) next = 0;
    }
    unsigned taken = __unmodelled_uint(), given = __unmodelled_uint();
    __VERIFIER_assume(taken <= available && given <= size);
    __zlib_read(next, available);
    if (taken) {
      next += taken;
      available -= taken;
    }
    __zlib_complain(stream);
    if (given) {
      __overwrite(window, given, "the output of zlib");
      if (__unmodelled_bool()) output(sink, window, given);
    }
  } while (__unmodelled_bool());
  stream->next_in = (char *)next;
  stream->avail_in = available;
  return __zlib_result();
}

int inflateBackEnd(struct z_stream_s *stream) {
  if (!stream || !stream->state || !stream->zfree) return -2;
  void **state = (void **)stream->state;
  __zlib_release(stream, state[0]);
  __end_storage(state);
  stream->state = 0;
  return 0;
}

int deflateInit_(struct z_stream_s *stream, int level, const char *version, int size) { return __zlib_begin(stream, version, size, 1); }

int deflateInit2_(struct z_stream_s *stream, int level, int method, int bits, int memory, int strategy, const char *version, int size) {
  return __zlib_begin(stream, version, size, 1);
}

int deflate(struct z_stream_s *stream, int flush) { return __zlib_process(stream, 1); }

// It may first compress the pending input.
int deflateParams(struct z_stream_s *stream, int level, int strategy) {
  if (!__zlib_state(stream, 1)) return -2;
  if (__unmodelled_bool()) __zlib_process(stream, 1);
  return __zlib_result();
}

int deflateSetDictionary(struct z_stream_s *stream, const unsigned char *bytes, unsigned count) {
  if (!__zlib_state(stream, 1) || !bytes) return -2;
  __zlib_read((const char *)bytes, count);
  __zlib_update_checksum(stream);
  stream->total_in = __unmodelled_ulong();
  return __zlib_result();
}

int deflatePending(struct z_stream_s *stream, unsigned *bytes, int *bits) {
  if (!__zlib_state(stream, 1)) return -2;
  if (bytes) *bytes = __unmodelled_uint();
  if (bits) *bits = __unmodelled_uchar();
  return 0;
}

int deflatePrime(struct z_stream_s *stream, int bits, int value) { return __zlib_state(stream, 1) ? __zlib_result() : -2; }

unsigned long deflateBound(struct z_stream_s *stream, unsigned long length) {
  void **state = __zlib_state(stream, 1);
  IF_USED(deflateSetHeader) if (state) __zlib_use_header(state[12], 1);
  return __unmodelled_ulong();
}

int deflateReset(struct z_stream_s *stream) { return __zlib_reset(stream, 1); }

int deflateEnd(struct z_stream_s *stream) { return __zlib_end(stream, 1); }

int deflateSetHeader(struct z_stream_s *stream, void *header) { return __zlib_keep_header(stream, header, 1); }

// The version of the library at run time, which may differ from the version of the header.
const char *zlibVersion(void) {
  static char *version;
  __over_approximate("the version of zlib");
  if (!version) {
    size_t length = 3 + __unmodelled_uchar();
    char *text = __new_read_only_storage(length + 1, 1);
    __fill_read_only(text + length, 0, sizeof *text);
    version = text;
  }
  return version;
}

const uint32_t *get_crc_table(void) {
  static uint32_t *table;
  (void)sizeof(struct z_stream_s);
  __over_approximate("the CRC table of zlib");
  if (!table) table = __new_read_only_storage(256 * sizeof *table, sizeof *table);
  return table;
}

// Other libraries have functions with the names of the checksums. Naming the type of streams leaves these
// models out of a program that does not include <zlib.h>.
unsigned long crc32(unsigned long sum, const unsigned char *bytes, unsigned count) {
  (void)sizeof(struct z_stream_s);
  if (!bytes) return 0;
  uint32_t remainder = ~sum;
  for (unsigned i = 0; i < count; i++) {
    remainder ^= bytes[i];
    for (int bit = 0; bit < 8; bit++) remainder = remainder >> 1 ^ (0xedb88320 & -(remainder & 1));
  }
  return ~remainder;
}

unsigned long adler32(unsigned long sum, const unsigned char *bytes, unsigned count) {
  (void)sizeof(struct z_stream_s);
  if (!bytes && count != 1) return 1;
  // Halves above 65520 are no checksum, and zlib reduces them in some cases only.
  uint32_t low = sum & 0xffff, high = sum >> 16 & 0xffff;
  _Bool is_checksum = low < 65521 && high < 65521;
  for (unsigned i = 0; i < count; i++) {
    low = (low + bytes[i]) % 65521;
    high = (high + low) % 65521;
  }
  return is_checksum ? high << 16 | low : __unmodelled_ulong();
}
