// SPDX-License-Identifier: Apache-2.0
// The functions that replace those of glibc for the confined libraries. The helper's heap serves
// allocations. Hooks, which are appended to this text, send a call to the parent.

typedef __SIZE_TYPE__ size_t;
typedef __builtin_va_list va_list;
typedef struct FILE FILE;

#define HOOK(name, address)                                                   \
  __asm__(".text; .weak " #name "; .type " #name ", @function; " #name ":"    \
          "mov $" #address ", %r11d; jmp *%r11");

enum { ENOMEM = 12, EINVAL = 22, PAGE_SIZE = 4096, ALIGNMENT = 16 };

void abort(void);
int *__errno_location(void);
void *memcpy(void *, const void *, size_t);
int vasprintf(char **, const char *, va_list);
char *fgets(char *, int, FILE *);
size_t fread(void *, size_t, size_t, FILE *);
size_t fwrite(const void *, size_t, size_t, FILE *);

// The hooks for the blocks that the program has allocated.
void __cpa_free(void *);
void *__cpa_realloc(void *, size_t);
size_t __cpa_malloc_usable_size(void *);

// The functions of inside/heap.rs. A negative size says that there is no such block.
static const struct {
  void *(*allocate)(size_t size, size_t alignment);
  long (*measure)(void *);
  long (*release)(void *);
} *const heap = (void *)HELPER_START;

static int belongs_to_program(void *block) { return (size_t)block < HELPER_START; }

long __cpa_measure_block(void *block) { return heap->measure(block); }
long __cpa_release_block(void *block) { return heap->release(block); }

void *memalign(size_t alignment, size_t size) {
  if (size <= __PTRDIFF_MAX__) return heap->allocate(size, alignment);
  *__errno_location() = ENOMEM;
  return 0;
}

void *aligned_alloc(size_t alignment, size_t size) { return memalign(alignment, size); }
void *valloc(size_t size) { return memalign(PAGE_SIZE, size); }
void *malloc(size_t size) { return memalign(ALIGNMENT, size); }

// Each new block is zeroed.
void *calloc(size_t count, size_t size) {
  return malloc(__builtin_mul_overflow(count, size, &size) ? __SIZE_MAX__ : size);
}

int posix_memalign(void **result, size_t alignment, size_t size) {
  if (alignment < sizeof(void *) || (alignment & (alignment - 1))) return EINVAL;
  void *block = memalign(alignment, size);
  if (!block) return ENOMEM;
  *result = block;
  return 0;
}

size_t malloc_usable_size(void *block) {
  if (belongs_to_program(block)) return __cpa_malloc_usable_size(block);
  long size = heap->measure(block);
  if (size < 0) abort();
  return size;
}

void free(void *block) {
  if (!block) return;
  if (belongs_to_program(block)) __cpa_free(block);
  else if (heap->release(block) < 0) abort();
}

void *realloc(void *old, size_t size) {
  if (!old) return malloc(size);
  if (belongs_to_program(old)) return __cpa_realloc(old, size);
  size_t old_size = malloc_usable_size(old);
  void *block = 0;
  if (size > 0) {
    block = malloc(size);
    if (!block) return 0;
    memcpy(block, old, size < old_size ? size : old_size);
  }
  free(old);
  return block;
}

// The parent has the streams, but only this side knows the types of variable arguments.
int vfprintf(FILE *stream, const char *format, va_list list) {
  char *text;
  int length = vasprintf(&text, format, list);
  if (length < 0) return length;
  size_t written = fwrite(text, 1, length, stream);
  free(text);
  return written == length ? length : -1;
}

#define PRINT_TO(stream)                         \
  va_list list;                                  \
  __builtin_va_start(list, format);              \
  int length = vfprintf(stream, format, list);   \
  __builtin_va_end(list);                        \
  return length

int fprintf(FILE *stream, const char *format, ...) { PRINT_TO(stream); }
int __fprintf_chk(FILE *stream, int level, const char *format, ...) { PRINT_TO(stream); }

int __vfprintf_chk(FILE *stream, int level, const char *format, va_list list) {
  return vfprintf(stream, format, list);
}

size_t __fread_chk(void *buffer, size_t room, size_t size, size_t count, FILE *stream) {
  if (size > 0 && count > room / size) abort();
  return fread(buffer, size, count, stream);
}

char *__fgets_chk(char *buffer, size_t room, int size, FILE *stream) {
  if (size > 0 && size > room) abort();
  return fgets(buffer, size, stream);
}

// No program can read the system log back.
void openlog(const char *name, int options, int facility) {}
void syslog(int priority, const char *format, ...) {}
void vsyslog(int priority, const char *format, va_list list) {}
void __syslog_chk(int priority, int level, const char *format, ...) {}
void __vsyslog_chk(int priority, int level, const char *format, va_list list) {}

