#include <stdarg.h>
#include <stdio.h>

static int peek(va_list list) {
  va_list copy;
  va_copy(copy, list);
  int first = va_arg(copy, int);
  va_end(copy);
  return first;
}

static int peek_deeply(int depth, va_list list) { return depth ? peek_deeply(depth - 1, list) + peek(list) : 0; }

static void print_if(int is_wanted, va_list printed, va_list unused) {
  if (!is_wanted) return;
  vprintf("%d %s\n", printed);
}

static void use(int (*callback)(va_list), ...) {
  va_list list;
  struct { va_list list; } saved, *pointer = &saved;
  va_start(list, callback);
  va_copy(saved.list, list);
  printf("%d %d\n", callback(list), peek(pointer->list));
  printf("%d\n", va_arg(list, int));
  printf("%d\n", peek_deeply(3, list));
  print_if(0, list, saved.list);
  print_if(1, list, saved.list);
  printf("%d\n", va_arg(saved.list, int));
  va_end(saved.list);
  va_end(list);
}

int main(void) { use(peek, 1, 20, "three"); }
