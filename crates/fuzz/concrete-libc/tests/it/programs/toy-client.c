#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "toy.h"

static jmp_buf back;
static int *counter = &toy_counter;

static void measure(const char *text) { printf("%zu %d\n", strlen(text), toy_count()); }
static void leave(const char *text) { longjmp(back, 1); }
static void *read_own(void *unused) { return (void *)(long)*toy_own_variable(); }

static void throw(void) {
  toy_throw();
  puts("not reached");
}

static double sum(int a, double b, long c, long d, long e, long f, long g, char h, float i) {
  return a + b + c + d + e + f + g * h + i;
}

static void print(const char *format, ...) {
  va_list list;
  va_start(list, format);
  toy_print_list(stdout, format, list);
  va_end(list);
}

static void values(void) {
  *counter += toy_table[3];
  printf("%d %d\n", toy_counter_function()(), toy_counter_function() == toy_count);
  struct point point = toy_scale((struct point){1, 2, toy_counter}, 1.5);
  struct large large = toy_reverse((struct large){{1, 2, 3, 4, 5}});
  printf("%g %g %d %ld %g\n", point.x, point.y, point.weight, large.numbers[0], (double)toy_halve(3));
  toy_print(stdout, "%d %g %s\n", -1, 2.5f, "three");
  print("%d %g %s\n", -1, 2.5, "three");
}

static void memory(void) {
  struct node last = {NULL, strdup("last")}, *first = toy_prepend(&last, "first");
  first->text = strcat(realloc(first->text, 8), "ly");
  toy_shout(first);
  printf("%s %s\n", first->text, first->next->text);
  toy_dispose(last.text, free);
  free(first);
  char *large = calloc(200000, 1);
  toy_fill(large, 150000);
  printf("%zu\n", strlen(toy_prepend(NULL, large)->text));
}

static void control(void) {
  printf("%g\n", toy_apply(sum));
  toy_hook = leave;
  for (volatile int i = 0; i < 40; i++)
    if (!setjmp(back)) toy_greet();
  if (setjmp(back) != 2) toy_jump(longjmp, back);
  printf("%d\n", toy_try(throw));
  toy_hook = measure;
  toy_greet();
}

static void world(void) {
  int number = toy_read_number("number");
  printf("%d %d\n", number, errno);
  FILE *file = fopen("number", "w");
  toy_print(file, "%d", 17);
  fclose(file);
  printf("%d\n", toy_read_number("number"));
  pthread_t thread;
  void *result;
  *toy_own_variable() = 100;
  pthread_create(&thread, NULL, read_own, NULL);
  pthread_join(thread, &result);
  printf("%ld %d\n", (long)result, *toy_own_variable());
}

static void log_list(const char *format, va_list list) { vprintf(format, list); }

static void log_values(const char *format, ...) {
  va_list list;
  va_start(list, format);
  log_list(format, list);
  va_end(list);
}

int main(void) {
  toy_log(log_list, "%s %g %d %d %d %d\n", "start", 0.5, 1, 2, 3, 4);
  toy_complain(log_values);
  values();
  memory();
  control();
  world();
}
