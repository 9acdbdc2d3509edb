// SPDX-License-Identifier: Apache-2.0
// Models of the functions of <stdio.h> that concern the buffer or the lock of a stream.

// The stream to which `ungetc` has last pushed a character back, until that is read; or null.
void **__pushback_stream(void) {
  static void *stream;
  return &stream;
}

unsigned char *__pushback_character(void) {
  static unsigned char character;
  return &character;
}

// C guarantees one character for each stream (C17 7.21.7.10). Only the latest of all is kept; the
// others are covered since any character can be read.
int ungetc(int c, void *stream) {
  if (c == -1) return -1;
  IF_USED(ConvertsInput) __over_approximate("whether a conversion reads what 'ungetc' has pushed back");
  if (*__pushback_stream()) {
    __over_approximate("whether more than one character is pushed back");
    if (__status()) return -1;
  }
  IF_USED(ANY_WITHOUT_MODEL fseek rewind fflush fflush_unlocked setvbuf ConvertsInput) if (__is_pushback_lost()) return (unsigned char)c;
  *__pushback_stream() = __key_of(stream);
  *__pushback_character() = c;
  return (unsigned char)c;
}

// Covers the functions that read or discard the character without `__take_pushback`.
_Bool __is_pushback_lost(void) {
  if (!__is_unusual()) return 0;
  __over_approximate("whether what 'ungetc' has pushed back is still there");
  *__pushback_stream() = 0;
  return 1;
}

_Bool __has_pushback(void *stream) { return *__pushback_stream() && __key_of(stream) == *__pushback_stream(); }

// Reads the character that has been pushed back.
int __take_pushback(void) {
  *__pushback_stream() = 0;
  return *__pushback_character();
}

// The list of the buffers that the program has lent to streams, as the link to its first element.
void **__loans(void) {
  static void *first;
  return &first;
}

// The contents of a buffer are indeterminate (C17 7.21.5.6). It must exist when its stream is closed.
void __use_buffer(char *buffer, size_t size, _Bool is_closing) {
  if (!is_closing && !__is_writable(buffer, size)) __over_approximate("whether a call uses a stream whose buffer is gone");
  __overwrite(buffer, size, "contents of a stream's buffer");
}

// The lowering calls this around each call that may use a stream, and when `exit` closes all streams.
void __use_buffers(_Bool is_closing) {
  struct loan { void *next, *stream; char *buffer; size_t size; };
  for (struct loan *loan = *__loans(); loan; loan = loan->next) __use_buffer(loan->buffer, loan->size, is_closing);
}

// The link to the loan to a stream, or else the null link at the end of the list.
void **__loan_to(void *stream) {
  struct loan { void *next, *stream; char *buffer; size_t size; };
  void **link = __loans();
  for (struct loan *loan; (loan = *link) && loan->stream != __key_of(stream);) link = &loan->next;
  return link;
}

// Gives the buffer of a stream back to the program. The lowering calls it where a stream is closed.
void __return_buffer(void *stream) {
  void **link = __loan_to(stream);
  struct loan { void *next, *stream; char *buffer; size_t size; } *loan = *link;
  if (!loan) return;
  __use_buffer(loan->buffer, loan->size, 1);
  *link = loan->next;
}

// Without a buffer, or with an empty one, the stream becomes unbuffered.
void __replace_buffer(void *stream, char *buffer, size_t size) {
  __return_buffer(stream);
  if (!buffer || !size) return;
  struct loan { void *next, *stream; char *buffer; size_t size; } *loan = __new_object(sizeof *loan, sizeof(void *));
  *loan = (struct loan){*__loans(), __key_of(stream), buffer, size};
  *__loans() = loan;
}

// Without a buffer, _IOFBF (0) allocates one, and _IOLBF (1) only sets a flag. _IONBF (2) ignores the
// buffer. Whatever replaces a buffer flushes it first, and may fail.
int setvbuf(void *stream, char *buffer, int mode, size_t size) {
  if (mode < 0 || mode > 2) return -1;
  if (mode == 1 && !buffer) return 0;
  if (__output(0)) return -1;
  IF_USED(OWN_BUFFER) if (buffer || mode == 2) __replace_buffer(stream, mode == 2 ? (char *)0 : buffer, size);
  return 0;
}

// If the old buffer cannot be flushed, it stays, and the caller is not told.
void setbuffer(void *stream, char *buffer, size_t size) {
  __clobber_errno();
  IF_USED(OWN_BUFFER) if (!*__loan_to(stream) || !__unspecified("whether the old buffer of a stream can be flushed")) __replace_buffer(stream, buffer, size);
}

void setbuf(void *stream, char *buffer) { setbuffer(stream, buffer, 8192); }

int getchar_unlocked(void) { return getchar(); }

int getc_unlocked(void *stream) { return getc(stream); }

int fgetc_unlocked(void *stream) { return getc(stream); }

char *fgets_unlocked(char *line, int size, void *stream) { return fgets(line, size, stream); }

size_t fread_unlocked(void *buffer, size_t size, size_t count, void *stream) { return fread(buffer, size, count, stream); }

int putchar_unlocked(int c) { return putchar(c); }

int putc_unlocked(int c, void *stream) { return putc(c, stream); }

int fputc_unlocked(int c, void *stream) { return putc(c, stream); }

int fputs_unlocked(const char *text, void *stream) { return fputs(text, stream); }

size_t fwrite_unlocked(const void *buffer, size_t size, size_t count, void *stream) { return fwrite(buffer, size, count, stream); }

int fflush_unlocked(void *stream) { return fflush(stream); }

int fileno_unlocked(void *stream) { return fileno(stream); }
