#include <getopt.h>
#include <locale.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int opterr = 0;
static jmp_buf top;
static volatile sig_atomic_t signals;

static void count_signal(int number) { signals += number; }
static void first(void) { puts("registered first"); }
static void second(void) { puts("registered second"); }
static void third(int status, void *text) { printf("%s %d\n", (char *)text, status); }
__attribute__((constructor)) static void before(void) { puts("before main"); }
__attribute__((destructor)) static void after(void) { puts("after main"); }

static void descend(int depth) {
  char frame[8];
  memset(frame, depth, sizeof frame);
  if (depth == 3) longjmp(top, frame[7]);
  descend(depth + 1);
}

int main(int argc, char **argv) {
  static const struct option options[] = {{"size", required_argument, NULL, 's'}, {0}};
  for (int option; (option = getopt_long(argc, argv, "ab:c", options, NULL)) != -1;) {
    printf("%c %s %d\n", option, optarg ? optarg : "-", optind);
  }
  while (optind < argc) puts(argv[optind++]);

  setenv("HOME", "kept", 0);
  setenv("NEW", "value", 1);
  // glibc 2.36 reuses the string of an earlier assignment of the same value.
  char *first_value = getenv("NEW");
  setenv("NEW", "value", 1);
  printf("%d\n", getenv("NEW") == first_value);
  unsetenv("EMPTY");
  printf("%s %s %d\n", getenv("HOME"), getenv("NEW"), getenv("EMPTY") == NULL);
  printf("%s ", setlocale(LC_ALL, ""));
  puts(localeconv()->decimal_point);

  signal(SIGUSR1, count_signal);
  raise(SIGUSR1);
  int depth = setjmp(top);
  if (depth == 0) descend(0);
  printf("%d %d\n", signals, depth);

  static sigjmp_buf masked;
  sigset_t set;
  sigfillset(&set);
  if (sigsetjmp(masked, 1) == 0) {
    sigprocmask(SIG_BLOCK, &set, NULL);
    siglongjmp(masked, 1);
  }
  sigprocmask(SIG_BLOCK, NULL, &set);
  printf("%d %d\n", sigismember(&set, SIGINT), opterr);

  char *block = calloc(3, 4);
  block = realloc(strcpy(block, "grown"), 5000);
  printf("%s %d\n", block, malloc(-1) == NULL);
  atexit(first);
  on_exit(third, "status");
  atexit(second);
  exit(257);
}
