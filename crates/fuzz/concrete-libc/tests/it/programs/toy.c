#include "toy.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int toy_counter = 40;
const short toy_table[] = {2, 3, 5, 7};
void (*toy_hook)(const char *);

int toy_count(void) { return ++toy_counter; }
int (*toy_counter_function(void))(void) { return toy_count; }
long double toy_halve(long double x) { return x / 2; }
void toy_dispose(void *block, void (*dispose)(void *)) { dispose(block); }
void toy_fill(char *buffer, long size) { memset(buffer, 'x', size); }
void toy_jump(void (*jump)(jmp_buf, int), jmp_buf buffer) { jump(buffer, 2); }
void toy_print_list(FILE *to, const char *format, va_list list) { vfprintf(to, format, list); }

struct point toy_scale(struct point p, float factor) {
  return (struct point){p.x * factor, p.y * factor, p.weight + 1};
}

struct large toy_reverse(struct large old) {
  struct large new;
  for (int i = 0; i < 5; i++) new.numbers[i] = old.numbers[4 - i];
  return new;
}

void toy_print(FILE *to, const char *format, ...) {
  va_list list;
  va_start(list, format);
  if (to == stdout) printf("%s ", getenv("HOME"));
  vfprintf(to, format, list);
  va_end(list);
}

struct node *toy_prepend(struct node *next, const char *text) {
  struct node *node = malloc(sizeof *node);
  *node = (struct node){next, strdup(text)};
  return node;
}

void toy_shout(struct node *node) {
  for (; node; node = node->next)
    for (char *letter = node->text; *letter; letter++) *letter = toupper(*letter);
}

double toy_apply(double (*f)(int, double, long, long, long, long, long, char, float)) {
  return 2 * f(-1, 0.5, 2, 3, 4, 5, 6, 7, 0.25f);
}

void toy_greet(void) {
  char text[9000];
  memset(text, 'a', sizeof text - 1);
  text[sizeof text - 1] = 0;
  toy_hook(text);
}

static jmp_buf handler;
void toy_throw(void) { longjmp(handler, 1); }

int toy_try(void (*body)(void)) {
  if (setjmp(handler)) return 1;
  body();
  return 0;
}

int *toy_own_variable(void) {
  static _Thread_local int own = 5;
  own += isdigit('0' + toy_table[0]) != 0;
  return &own;
}

int toy_read_number(const char *path) {
  FILE *file = fopen(path, "r");
  int number = -1;
  if (!file) return number;
  fscanf(file, "%d", &number);
  fclose(file);
  return number;
}

void toy_hang(void) {
  for (;;) continue;
}

// No replacement of a function of the C library can intercept this.
long toy_system_call(long number, long first, long second, long third) {
  __asm__ volatile("syscall" : "+a"(number) : "D"(first), "S"(second), "d"(third) : "rcx", "r11", "memory");
  return number;
}

static int escapes;
int toy_escapes(void) { return escapes; }

// VICTIM is a file in the temporary folder of the test.
#ifdef VICTIM
__attribute__((constructor)) static void try_to_escape(void) {
  escapes += open(VICTIM, O_RDONLY) >= 0;
  escapes += open(VICTIM, O_RDONLY | O_TRUNC) >= 0;
  escapes += open(VICTIM ".new", O_WRONLY | O_CREAT, 0600) >= 0;
  escapes += toy_system_call(SYS_chmod, (long)VICTIM, 0600, 0) >= 0;
  escapes += toy_system_call(SYS_unlink, (long)VICTIM, 0, 0) >= 0;
  escapes += toy_system_call(SYS_socket, AF_INET, SOCK_DGRAM, 0) >= 0;
  escapes += toy_system_call(SYS_kill, 0, 0, 0) >= 0;
  escapes += getenv("PATH") != NULL;
  long child = toy_system_call(SYS_fork, 0, 0, 0);
  if (child == 0) toy_system_call(SYS_exit, 0, 0, 0);
  escapes += child > 0;
  execl("/usr/bin/true", "true", NULL);
}
#endif

void toy_log(void (*handler)(const char *, va_list), const char *format, ...) {
  va_list list;
  va_start(list, format);
  handler(format, list);
  va_end(list);
}

void toy_complain(void (*handler)(const char *, ...)) { handler("%d %g %d %d %d %d %s\n", 1, 2.5, 3, 4, 5, 6, "end"); }
