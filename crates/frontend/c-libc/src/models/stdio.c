// SPDX-License-Identifier: Apache-2.0
// Models of <stdio.h>. Streams have no contents: what is read is an input, and any operation may fail.
// A failure may be transient, so data can follow EOF. Static variables hold only the keys of streams.

void *__allocate_stream(void) { return __new_stream(); }

void *fopen(const char *path, const char *mode) {
  __clobber_errno();
  if (__choose_open_failure()) return 0;
  return __allocate_stream();
}

// The latest stream whose descriptor is known; null if there is none.
void **__numbered_stream(void) {
  static void *stream;
  return &stream;
}

// The descriptor of that stream.
int *__stream_number(void) {
  static int file;
  return &file;
}

// Whether the descriptor of an open stream was known before and is no longer.
_Bool *__stream_number_lost(void) {
  static _Bool is_lost;
  return &is_lost;
}

void __number_stream(void *stream, int file) {
  if (*__numbered_stream()) *__stream_number_lost() = 1;
  *__numbered_stream() = __key_of(stream);
  *__stream_number() = file;
}

// Closes the descriptor of a stream; the lowering calls it for each `fclose`.
void __close_descriptor_of(void *stream) {
  extern void *stdin, *stdout, *stderr;
  __descriptors_any();
  IF_USED(ASSIGNED_STREAM) __over_approximate("which descriptor a stream holds");
  if (stream == stdin) {
    __set_descriptor_entry(0, 0);
  } else if (stream == stdout) {
    __set_descriptor_entry(1, 0);
  } else if (stream == stderr) {
    __set_descriptor_entry(2, 0);
  } else if (__key_of(stream) == *__numbered_stream()) {
    __set_descriptor_entry(*__stream_number(), 0);
    *__numbered_stream() = 0;
  } else if (*__stream_number_lost()) {
    __over_approximate("whether 'fclose' closes a descriptor that the program uses");
  } else {
    __release_descriptor(stream);
  }
}

void *fdopen(int file, const char *mode) {
  if (__status_of(file)) return 0;
  void *stream = fopen("", mode);
  if (!stream) return 0;
  unsigned entry = __descriptor_entry(file);
  if ((entry == 1 || entry == 2) && __denied_by(mode) != 3 - entry) __over_approximate("whether a descriptor permits the mode of 'fdopen'");
  __number_stream(stream, file);
  return stream;
}

// No other process can write to the file.
void *tmpfile(void) {
  if (__status()) return 0;
  void *stream = fopen("", "w+");
  if (stream) __over_approximate("whether a temporary file yields what the program has written to it");
  return stream;
}

// Over-approximates `fileno`, which fails for a stream without a descriptor.
int __any_fileno(void) {
  __clobber_errno();
  int file = __unspecified("result of 'fileno'");
  return file < 0 ? -1 : file;
}

int fileno(void *stream) {
  extern void *stdin, *stdout, *stderr;
  IF_USED(ASSIGNED_STREAM) return __any_fileno();
  if (stream == stdin) return 0;
  if (stream == stdout) return 1;
  if (stream == stderr) return 2;
  if (__key_of(stream) == *__numbered_stream()) return *__stream_number();
  IF_USED(OpensStreamWithoutFile) return __any_fileno();
  int file = (__VERIFIER_nondet_uint() + 3) & ~0u >> 1;
  unsigned index = __stream_index(stream), denied = __denied_accesses()[index];
  unsigned long long held = index < 4 ? __held_bits()[index] : 0, bit = __descriptor_bit(file);
  // While there is no other descriptor, the process may have inherited all below this one.
  _Bool is_first = *__open_descriptors() == 7 && !*__closed_descriptors() && __held_descriptors() == held;
  if (*__numbered_stream() || file < 3 || file >= 1024 || denied == 3 || (bit != held && !is_first))
    __over_approximate("result of 'fileno'");
  if (index < 4) __held_bits()[index] = 0;
  *__open_descriptors() |= bit - 1;
  __number_stream(stream, file);
  __set_descriptor_entry(file, denied == 1 ? 2 : denied == 2 ? 1 : 3);
  return file;
}

// The stream whose position is an input, since it has just been moved to its end; null if there is none.
void **__stream_at_end(void) {
  static void *stream;
  return &stream;
}

int fseek(void *stream, long offset, int whence) {
  if (__status()) return -1;
  if (whence < 0 || whence > 2 || (whence == 0 && offset < 0)) __over_approximate("whether 'fseek' accepts an invalid position");
  void *key = __key_of(stream);
  *__stream_at_end() = whence == 2 && offset <= 0 ? key : (void *)0; // SEEK_END
  return 0;
}

void rewind(void *stream) {
  fseek(stream, 0, 0);
  *__stream_at_end() = 0;
}

long ftell(void *stream) {
  if (__status()) return -1;
  if (__key_of(stream) != *__stream_at_end()) __over_approximate("result of 'ftell'");
  *__stream_at_end() = 0;
  long position = __VERIFIER_nondet_long();
  return position & ~0ul >> 1;
}

// The result of an output function that returns `success` unless it fails.
int __output(int success) {
  __clobber_errno();
  return __choose_output_failure() ? -1 : success;
}

int fclose(void *stream) { return __output(0); }

int fflush(void *stream) { return __output(0); }

int putchar(int c) { return __output((unsigned char)c); }

int putc(int c, void *stream) { return __output((unsigned char)c); }

int fputc(int c, void *stream) { return __output((unsigned char)c); }

int puts(const char *text) { return __output(strlen(text) + 1); }

int fputs(const char *text, void *stream) { return __output(1); }

size_t fwrite(const void *buffer, size_t size, size_t count, void *stream) {
  if (size == 0 || count == 0) return 0;
  if (__output(0) == 0) return count;
  size_t done = __choose_partial_output();
  return done < count ? done : 0;
}

int __next_character(void) {
  __clobber_errno();
  int c = __VERIFIER_nondet_uchar();
  return __VERIFIER_nondet_bool() ? c : -1;
}

int getchar(void) {
  IF_USED(ungetc) extern void *stdin;
  IF_USED(ungetc) if (__has_pushback(stdin)) return __take_pushback();
  return __next_character();
}

int getc(void *stream) {
  IF_USED(ungetc) if (__has_pushback(stream)) return __take_pushback();
  return __next_character();
}

int fgetc(void *stream) {
  IF_USED(ungetc) if (__has_pushback(stream)) return __take_pushback();
  return __next_character();
}

// A read error within a line leaves its beginning in the buffer, unterminated (C17 7.21.7.2).
char *fgets(char *line, int size, void *stream) {
  if (size <= 0) return 0;
  __touch(line, size);
  __clobber_errno();
  int i = 0;
  IF_USED(ungetc) if (size > 1 && __has_pushback(stream) && (line[i++] = __take_pushback()) == '\n') size = 2;
  while (i < size - 1) {
    if (!__VERIFIER_nondet_bool()) {
      if (i == 0 || __VERIFIER_nondet_bool()) return 0;
      break;
    }
    char c = __VERIFIER_nondet_char();
    line[i++] = c;
    if (c == '\n') break;
  }
  line[i] = 0;
  return line;
}

// glibc allocates 120 bytes before it reads. A buffer that is too small at least doubles; its new
// size depends on the portions in which the line arrives.
ssize_t getdelim(char **line, size_t *room, int delimiter, void *stream) {
  __clobber_errno();
  if (!line || !room) return -1;
  if (!*line || !*room) {
    *room = 120;
    *line = malloc(120);
    if (!*line) return -1;
  }
  size_t length = __VERIFIER_nondet_size_t();
  IF_USED(ungetc) int first = __has_pushback(stream) ? __take_pushback() : -1;
  IF_USED(ungetc) if (first >= 0 && (length == 0 || length >= ~(size_t)0 / 2 || (char)first == (char)delimiter)) length = 1;
  if (length == ~(size_t)0 / 2) {
    // Recent versions store an empty string at the end of the file.
    __over_approximate("whether a failing 'getline' writes to its buffer");
    **line = 0;
  }
  if (length == 0 || length >= ~(size_t)0 / 2) return -1;
  if (*room <= length) {
    size_t least = length < 2 * *room ? 2 * *room : length + 1;
    size_t size = __VERIFIER_nondet_size_t();
    if (size < least || size > 2 * length || length < 2 * *room) size = least;
    char *larger = malloc(size);
    if (!larger) {
      // The buffer may hold the beginning of the line.
      if (__VERIFIER_nondet_bool()) {
        __over_approximate("whether a failing 'getline' writes to its buffer");
        for (size_t i = 0; i < *room; i++) (*line)[i] = __VERIFIER_nondet_char();
      }
      return -1;
    }
    free(*line);
    *line = larger;
    *room = size;
  }
  for (size_t i = 0; i < length; i++) {
    char c = __VERIFIER_nondet_char();
    __VERIFIER_assume(c != (char)delimiter || i + 1 == length);
    (*line)[i] = c;
  }
  IF_USED(ungetc) if (first >= 0) **line = first;
  (*line)[length] = 0;
  return length;
}

ssize_t getline(char **line, size_t *room, void *stream) { return getdelim(line, room, '\n', stream); }

// The bytes of an incomplete last element are stored, too.
size_t fread(void *buffer, size_t size, size_t count, void *stream) {
  if (size == 0) return 0;
  __touch(buffer, size * count);
  __clobber_errno();
  size_t bytes = __VERIFIER_nondet_size_t();
  if (bytes > size * count) bytes = size * count;
  IF_USED(ungetc) if (count > 0 && bytes == 0 && __has_pushback(stream)) bytes = 1;
  // With this case apart, abstract interpretation relates the initialised bytes to the result.
  if (bytes == 0) return 0;
  for (size_t i = 0; i < bytes; i++) ((char *)buffer)[i] = __VERIFIER_nondet_char();
  IF_USED(ungetc) if (__has_pushback(stream)) *(char *)buffer = __take_pushback();
  return bytes / size;
}

// What `%s` reads: one or more characters other than white space. Returns the bytes stored.
size_t __scan_word(char *text, size_t most) {
  size_t i = 0;
  do {
    char c = __VERIFIER_nondet_char();
    __VERIFIER_assume(c != ' ' && (c < '\t' || c > '\r'));
    text[i++] = c;
  } while (i < most && __VERIFIER_nondet_bool());
  text[i] = 0;
  return i + 1;
}

// Over-approximates a conversion that stores a non-empty string.
size_t __scan_text(char *text, size_t most) {
  size_t i = 0;
  do text[i++] = __unmodelled_char();
  while (i < most && __unmodelled_int());
  text[i] = 0;
  return i + 1;
}

// The `__print` functions append to a buffer of `size` characters at offset `at`, truncating as
// `snprintf` does, and return the new offset.
size_t __print_character_CHAR(CHAR *text, size_t size, size_t at, CHAR c) {
  // `%c` in a wide format converts a byte.
  if (__locale_effect(sizeof c > 1 && c & ~127)) c = __locale_effect(1);
  if (at + 1 < size) text[at] = c;
  return at + 1;
}

// `%c` in a wide format. For a byte without a wide character, glibc may store WEOF, and may fail.
size_t __print_byte_wchar_t(wchar_t *text, size_t size, size_t at, wchar_t byte) {
  if (!(byte & ~127)) return __print_character_wchar_t(text, size, at, byte);
  __clobber_errno();
  if (__unmodelled_bool()) at = __print_character_wchar_t(text, size, at, -1);
  if (__unmodelled_bool()) return at;
  __print_end_wchar_t(text, size, at);
  return size;
}

size_t __print_characters_char(char *text, size_t size, size_t at, const char *from, size_t count) {
  for (size_t i = 0; i < count && at + i + 1 < size; i++) text[at + i] = from[i];
  return at + count;
}

// Pads a field of `length` characters to `width`.
size_t __print_blanks_CHAR(CHAR *text, size_t size, size_t at, size_t width, size_t length) {
  for (; length < width; length++) at = __print_character_CHAR(text, size, at, ' ');
  return at;
}

size_t __print_text_CHAR(CHAR *text, size_t size, size_t at, const char *from, size_t most, size_t width) {
  if (__locale_effect(sizeof *text > 1)) return __print_any_CHAR(text, size, at, -1);
  if (width > 0) at = __print_blanks_CHAR(text, size, at, width, strnlen(from, most));
  for (size_t i = 0; i < most && from[i]; i++) {
    // It has no wide character, so the call fails as if the buffer were full.
    if (sizeof *text > 1 && from[i] & ~127) {
      __clobber_errno();
      __print_end_CHAR(text, size, at);
      return size;
    }
    at = __print_character_CHAR(text, size, at, from[i]);
  }
  return at;
}

size_t __print_wide_text_wchar_t(wchar_t *text, size_t size, size_t at, const wchar_t *from, size_t most, size_t width) {
  if (width > 0) at = __print_blanks_wchar_t(text, size, at, width, wcsnlen(from, most));
  for (size_t i = 0; i < most && from[i]; i++) at = __print_character_wchar_t(text, size, at, from[i]);
  return at;
}

size_t __print_decimal_BYTES_CHAR(CHAR *text, size_t size, size_t at, uintBITS_t amount, _Bool negative, size_t width, char fill) {
  char digits[20];
  size_t count = 0;
  do {
    digits[count++] = '0' + amount % 10;
    amount /= 10;
  } while (amount > 0);
  if (fill == ' ') at = __print_blanks_CHAR(text, size, at, width, count + negative);
  if (negative) at = __print_character_CHAR(text, size, at, '-');
  if (fill == '0')
    for (size_t i = count + negative; i < width; i++) at = __print_character_CHAR(text, size, at, '0');
  while (count > 0) at = __print_character_CHAR(text, size, at, digits[--count]);
  return at;
}

size_t __print_binary_CHAR(CHAR *text, size_t size, size_t at, uint64_t amount, _Bool negative, size_t width, char fill) {
  size_t count = 1;
  while (count < 64 && amount >> count > 0) count++;
  for (size_t i = count; i < width; i++) at = __print_character_CHAR(text, size, at, fill);
  while (count > 0) at = __print_character_CHAR(text, size, at, '0' + (amount >> --count & 1));
  return at;
}

size_t __print_hexadecimal_BYTES_CHAR(CHAR *text, size_t size, size_t at, uintBITS_t amount, _Bool negative, size_t width, char fill) {
  size_t count = 1;
  while (count < 2 * sizeof(amount) && amount >> 4 * count > 0) count++;
  for (size_t i = count; i < width; i++) at = __print_character_CHAR(text, size, at, fill);
  while (count > 0) {
    int digit = amount >> 4 * --count & 15;
    at = __print_character_CHAR(text, size, at, digit < 10 ? '0' + digit : 'a' + digit - 10);
  }
  return at;
}

// Over-approximates a conversion of at most so many characters.
size_t __print_any_CHAR(CHAR *text, size_t size, size_t at, size_t longest) {
  __clobber_errno();
  for (size_t i = 0; i < longest && __unmodelled_int(); i++)
    at = __print_character_CHAR(text, size, at, __unmodelled_longlong());
  return at;
}

// Before version 2.37, glibc does not terminate truncated wide output.
size_t __print_end_CHAR(CHAR *text, size_t size, size_t at) {
  if (sizeof *text > 1 && at >= size && size > 1 && __unmodelled_bool()) return at;
  if (size > 0) text[at < size ? at : size - 1] = 0;
  return at;
}

// Over-approximations for formats that the lowering does not interpret.
int sprintf(char *text, const char *format, ...) {
  __clobber_errno();
  int i = 0;
  for (; __unmodelled_int(); i++) text[i] = __unmodelled_char();
  text[i] = 0;
  // A wide character may have no encoding.
  return __unmodelled_bool() ? -1 : i;
}

int snprintf(char *text, size_t size, const char *format, ...) {
  __clobber_errno();
  if (size) {
    size_t i = 0;
    for (; i < size - 1 && __unmodelled_int(); i++) text[i] = __unmodelled_char();
    text[i] = 0;
  }
  return __unmodelled_int();
}

int vsprintf(char *text, const char *format, __builtin_va_list arguments) { return sprintf(text, format); }

int vsnprintf(char *text, size_t size, const char *format, __builtin_va_list arguments) { return snprintf(text, size, format); }
