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
  IF_USED(scanf fscanf getwchar getwc fgetwc fgetws) __over_approximate("whether a conversion reads what 'ungetc' has pushed back");
  if (*__pushback_stream()) {
    __over_approximate("whether more than one character is pushed back");
    if (__status()) return -1;
  }
  IF_USED(ANY_WITHOUT_MODEL fseek rewind fflush fflush_unlocked setvbuf scanf fscanf getwchar getwc fgetwc fgetws) if (__is_pushback_lost()) return (unsigned char)c;
  *__pushback_stream() = stream;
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

_Bool __has_pushback(void *stream) { return *__pushback_stream() && stream == *__pushback_stream(); }

// Reads the character that has been pushed back.
int __take_pushback(void) {
  *__pushback_stream() = 0;
  return *__pushback_character();
}

// Only for a null buffer. _IOFBF (0) allocates one, _IONBF (2) flushes, and _IOLBF (1) does neither.
int setvbuf(void *stream, char *buffer, int mode, size_t size) {
  if (mode == 1) return 0;
  return mode == 0 || mode == 2 ? __output(0) : -1;
}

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
